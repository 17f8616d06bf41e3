using System.Net;
using StreamCoord.Coordination.Acls;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="ZooKeeperGatewayOptions"/>, where the options are documented.</summary>
internal static class ZooKeeperSettings
{
    public static ZooKeeperGatewayOptions Read(SettingsReader settings, IPEndPoint endpoint)
    {
        var defaults = new ZooKeeperGatewayOptions();
        return settings.Bind(
            new ZooKeeperGatewayOptions
            {
                MaxClientConnections = IPAddress.IsLoopback(endpoint.Address) ? 0 : defaults.MaxClientConnections,
                FourLetterWords = ReadWords(settings, defaults.FourLetterWords),
                SaslUsers = UserList.Read(settings, "ZooKeeper:SaslUsers"),
                RequiredAuthSchemes = ReadSchemes(settings),
                SuperUsers = ReadSuperUsers(settings),
            }
        );
    }

    private static HashSet<string> ReadSchemes(SettingsReader settings)
    {
        const string Key = "ZooKeeper:RequiredAuthSchemes";
        string[] all = [AuthSchemes.Digest, AuthSchemes.Sasl, AuthSchemes.X509, AuthSchemes.Ip];
        string accepted = $"any of {string.Join(',', all)}";
        HashSet<string> schemes = [.. Split(settings.Text(Key, accepted: accepted), ',')];
        return schemes.IsSubsetOf(all)
            ? schemes
            : throw SettingsReader.Refuse(Key, string.Join(',', schemes), $"expected {accepted}, separated by commas");
    }

    private static HashSet<AuthIdentity> ReadSuperUsers(SettingsReader settings)
    {
        const string Key = "ZooKeeper:SuperUsers";
        const string Accepted = "sasl:user or x509:subject, separated by semicolons";
        string? text = settings.Text(Key, accepted: Accepted);
        AuthIdentity[] users =
        [
            .. Split(text, ';')
                .Select(user => user.Split(':', 2))
                .Select(parts => new AuthIdentity(parts[0], parts is [_, string id] ? id : "")),
        ];
        return users.All(user => user is { Scheme: AuthSchemes.Sasl or AuthSchemes.X509, Id.Length: > 0 })
            ? [.. users]
            : throw SettingsReader.Refuse(Key, text!, $"expected {Accepted}");
    }

    private static string[] Split(string? text, char separator) =>
        (text ?? "").Split(separator, StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static HashSet<string> ReadWords(SettingsReader settings, IReadOnlySet<string> byDefault)
    {
        const string Key = "ZooKeeper:FourLetterWords";
        const int WordLength = 4;
        string text = settings.Text(Key, string.Join(',', byDefault), "four-letter words separated by commas, or *")!;
        HashSet<string> words = [.. Split(text, ',')];
        return words.All(word =>
            word == ZooKeeperGatewayOptions.AnyWord || (word.Length == WordLength && word.All(char.IsAsciiLetterLower))
        )
            ? words
            : throw SettingsReader.Refuse(Key, text, "expected words of four lowercase letters, separated by commas, or * for all");
    }
}
