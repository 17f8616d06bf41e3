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
        return new ZooKeeperGatewayOptions
        {
            JuteMaxBufferBytes = ReadJuteMaxBuffer(settings),
            MaxClientConnections = settings.Number(
                "ZooKeeper:MaxClientConnections",
                IPAddress.IsLoopback(endpoint.Address) ? 0 : defaults.MaxClientConnections,
                0,
                int.MaxValue
            ),
            FourLetterWords = ReadWords(settings, defaults.FourLetterWords),
            SaslUsers = UserList.Read(settings, "ZooKeeper:SaslUsers"),
            RequiredAuthSchemes = ReadSchemes(settings),
            SuperUsers = ReadSuperUsers(settings),
            KeeperExtensions = settings.Flag("ZooKeeper:KeeperExtensions", defaults.KeeperExtensions),
            ConnectMs = settings.Number("ZooKeeper:ConnectMs", defaults.ConnectMs, 100, int.MaxValue),
            OutstandingRequestsMax = settings.Number("ZooKeeper:OutstandingRequestsMax", defaults.OutstandingRequestsMax, 1, 1_000_000),
            OutstandingBytesMax = settings.Number("ZooKeeper:OutstandingBytesMax", defaults.OutstandingBytesMax, 65_536, 1_073_741_824),
            UnsentEventsMax = settings.Number("ZooKeeper:UnsentEventsMax", defaults.UnsentEventsMax, 1, 100_000_000),
        };
    }

    /// <summary>Reads the maximum request size in bytes.</summary>
    public static int ReadJuteMaxBuffer(SettingsReader settings) =>
        settings.Number("ZooKeeper:JuteMaxBufferBytes", new ZooKeeperGatewayOptions().JuteMaxBufferBytes, 1_024, 268_435_456);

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
