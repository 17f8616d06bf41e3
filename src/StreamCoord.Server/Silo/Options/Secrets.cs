using System.Text.RegularExpressions;

namespace StreamCoord.Silo.Options;

/// <summary>Removes the secrets from the value of an option. Pure.</summary>
internal static partial class Secrets
{
    private const string Hidden = "(hidden)";

    [GeneratedRegex("Secret|Password|SaslUsers|ConnectionString|Digest|AccessKey|Token", RegexOptions.IgnoreCase)]
    private static partial Regex SecretKey { get; }

    // The user and the query of a URL.
    [GeneratedRegex(@"(?<=://).*(?=@)|(?<=://[^?]*\?).*")]
    private static partial Regex SecretPart { get; }

    public static string Hide(string key, string value) => SecretKey.IsMatch(key) ? Hidden : SecretPart.Replace(value, Hidden);
}
