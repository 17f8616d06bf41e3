using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace StreamCoord.Security;

/// <summary>The client's side of one SCRAM exchange (RFC 5802). The nonce must be random and have no comma. Not thread-safe.</summary>
public sealed class ScramClient(SaslMechanism mechanism, string user, string password, string nonce)
{
    private byte[]? _serverFinal;

    /// <summary>The first message.</summary>
    public byte[] First() => Encoding.UTF8.GetBytes($"n,,{Bare}");

    private string Bare =>
        $"n={user.Replace("=", "=3D", StringComparison.Ordinal).Replace(",", "=2C", StringComparison.Ordinal)},r={nonce}";

    /// <summary>Returns the proof for the server's challenge.</summary>
    /// <exception cref="SaslException">The challenge is invalid.</exception>
    public byte[] Final(ReadOnlySpan<byte> serverFirst)
    {
        string challenge = Encoding.UTF8.GetString(serverFirst);
        byte[] salt = new byte[challenge.Length];
        if (
            challenge.Split(',') is not [['r', '=', .. var combined], ['s', '=', .. var encoded], ['i', '=', .. var count], ..]
            || !combined.StartsWith(nonce, StringComparison.Ordinal)
            || !Convert.TryFromBase64String(encoded, salt, out int saltBytes)
            || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
            || iterations is < ScramCredential.IterationsMin or > ScramCredential.IterationsMax
        )
        {
            throw new SaslException("The server's SCRAM challenge is invalid.");
        }
        byte[] salted = ScramCredential.Hash(mechanism, password, salt[..saltBytes], iterations);
        var credential = ScramCredential.FromSaltedPassword(mechanism, salt[..saltBytes], salted, iterations);
        string withoutProof = $"c=biws,r={combined}";
        byte[] conversation = Encoding.UTF8.GetBytes($"{Bare},{challenge},{withoutProof}");
        byte[] signature = ScramCredential.Hmac(mechanism, credential.StoredKey.Span, conversation);
        byte[] proof = [.. ScramCredential.Hmac(mechanism, salted, "Client Key"u8).Zip(signature, (key, mask) => (byte)(key ^ mask))];
        _serverFinal = Encoding.UTF8.GetBytes($"v={Convert.ToBase64String(credential.Sign(conversation))}");
        return Encoding.UTF8.GetBytes($"{withoutProof},p={Convert.ToBase64String(proof)}");
    }

    /// <summary>Whether the server's last message proves that it knows the password.</summary>
    public bool Verify(ReadOnlySpan<byte> serverFinal) =>
        _serverFinal is not null && CryptographicOperations.FixedTimeEquals(_serverFinal, serverFinal);
}
