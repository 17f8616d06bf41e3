using System.Buffers.Text;
using System.Text;
using StreamCoord.ZNodes;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="ZNodeOptions"/>, where the options and their ranges are documented.</summary>
internal static class ZNodeSettings
{
    private const int Sha1Bytes = 20;
    private const int MiB = 1_048_576;
    private const int DataBytesLimit = 64 * MiB;

    public static ZNodeOptions Read(SettingsReader settings)
    {
        var defaults = new ZNodeOptions();
        var ticks = new ZNodeOptions { TickTimeMs = settings.Number("ZooKeeper:TickTimeMs", defaults.TickTimeMs, 10, 3_600_000) };
        int sessionTimeoutMsMin = settings.Number("ZooKeeper:SessionTimeoutMsMin", ticks.SessionTimeoutMsMin, 1, int.MaxValue);

        // The default size limits follow the gateway's, so that the tree does not reject a request that the gateway accepted.
        int requestBytesMax = ZooKeeperSettings.ReadJuteMaxBuffer(settings);
        return new ZNodeOptions
        {
            TickTimeMs = ticks.TickTimeMs,
            SessionTimeoutMsMin = sessionTimeoutMsMin,
            SessionTimeoutMsMax = settings.Number(
                "ZooKeeper:SessionTimeoutMsMax",
                Math.Max(ticks.SessionTimeoutMsMax, sessionTimeoutMsMin),
                sessionTimeoutMsMin,
                int.MaxValue
            ),
            ContainerCheckMs = settings.Number("ZooKeeper:ContainerCheckMs", defaults.ContainerCheckMs, 10, int.MaxValue),
            SuperDigest = ReadDigest(settings, "ZooKeeper:SuperDigest"),
            DataBytesMax = settings.Number(
                "ZNodes:DataBytesMax",
                Math.Clamp(requestBytesMax, defaults.DataBytesMax, DataBytesLimit),
                1,
                DataBytesLimit
            ),
            MultiOperationsMax = settings.Number("ZNodes:MultiOperationsMax", defaults.MultiOperationsMax, 1, 1_000_000),
            MultiBytesMax = settings.Number("ZNodes:MultiBytesMax", Math.Max(requestBytesMax, defaults.MultiBytesMax), 1, 256 * MiB),
            EnforceQuota = settings.Flag("ZNodes:EnforceQuota", defaults.EnforceQuota),
            TopicReadable = settings.Flag("ZNodes:TopicReadable", defaults.TopicReadable),
            ServiceRoot = ReadServiceRoot(settings),
            HistoryMs = settings.Number("ZNodes:HistoryMs", defaults.HistoryMs, 0, long.MaxValue),
            CheckpointBytes = settings.Number("ZNodes:CheckpointBytes", defaults.CheckpointBytes, 65_536, long.MaxValue),
        };
    }

    private static ServiceRoot ReadServiceRoot(SettingsReader settings)
    {
        const string Key = "ZNodes:ServiceRoot";
        string path = settings.Text(Key, "/", "a znode path")!;
        return ServiceRoot.TryParse(path, out ServiceRoot? root)
            ? root
            : throw SettingsReader.Refuse(
                Key,
                path,
                "use a path such as /streamcoord, of letters, digits, '.', '_' and '-', outside /zookeeper, /keeper and /streamcoord/topics"
            );
    }

    private static string? ReadDigest(SettingsReader settings, string key)
    {
        const string Accepted = "user:base64(sha1(user:password))";
        string? digest = settings.Text(key, accepted: Accepted);
        if (digest is null)
        {
            return null;
        }
        int colon = digest.IndexOf(':', StringComparison.Ordinal);
        bool isDigest = colon > 0 && Base64.IsValid(Encoding.UTF8.GetBytes(digest[(colon + 1)..]), out int bytes) && bytes == Sha1Bytes;

        // Do not echo the value: it might be the cleartext password.
        return isDigest
            ? digest
            : throw SettingsReader.Refuse(key, "…", $"expected {Accepted}, such as super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
    }
}
