using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace StreamCoord.TestSupport.Sasl;

/// <summary>The client side of DIGEST-MD5, as ZooKeeper clients implement it. Stateless.</summary>
public static partial class DigestMd5TestClient
{
    private const string Uri = "zookeeper/zk-sasl-md5";
    private const string ClientNonce = "test";

    /// <summary>The response to a server challenge.</summary>
    public static byte[] Answer(ReadOnlySpan<byte> challenge, string user, string password)
    {
        string text = Encoding.UTF8.GetString(challenge);
        string realm = Realm.Match(text).Groups[1].Value;
        string nonce = Nonce.Match(text).Groups[1].Value;
        byte[] secret = Hash(Encoding.UTF8.GetBytes($"{user}:{realm}:{password}"));
        string first = Hex(Hash([.. secret, .. Encoding.UTF8.GetBytes($":{nonce}:{ClientNonce}")]));
        string second = Hex(Hash(Encoding.UTF8.GetBytes($"AUTHENTICATE:{Uri}")));
        string response = Hex(Hash(Encoding.UTF8.GetBytes($"{first}:{nonce}:00000001:{ClientNonce}:auth:{second}")));
        return Encoding.UTF8.GetBytes(
            $"charset=utf-8,username=\"{user}\",realm=\"{realm}\",nonce=\"{nonce}\",nc=00000001,cnonce=\"{ClientNonce}\","
                + $"digest-uri=\"{Uri}\",response={response},qop=auth"
        );
    }

#pragma warning disable CA5351 // The mechanism requires MD5.
    private static byte[] Hash(byte[] bytes) => MD5.HashData(bytes);
#pragma warning restore CA5351

    private static string Hex(byte[] bytes) => Convert.ToHexStringLower(bytes);

    [GeneratedRegex("realm=\"([^\"]*)\"")]
    private static partial Regex Realm { get; }

    [GeneratedRegex("nonce=\"([^\"]*)\"")]
    private static partial Regex Nonce { get; }
}
