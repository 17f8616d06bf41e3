using StreamCoord.Configuration;

namespace StreamCoord.ZNodes;

/// <summary>
/// Znode tree options, from the sections <c>StreamCoord:ZNodes</c> and <c>StreamCoord:ZooKeeper</c>. A change needs a restart.
/// </summary>
public sealed class ZNodeOptions
{
    internal const int DataBytesLimit = 64 * 1_048_576;

    /// <summary>The granularity of session expiry (ZooKeeper's <c>tickTime</c>).</summary>
    /// <value>2,000, as in ZooKeeper's sample configuration.</value>
    [Option("ZooKeeper:TickTimeMs", min: 10, max: 3_600_000)]
    public int TickTimeMs { get; set; } = 2_000;

    /// <summary>How often expired container and TTL znodes are deleted.</summary>
    /// <value>60,000, ZooKeeper's <c>znode.container.checkIntervalMs</c>.</value>
    [Option("ZooKeeper:ContainerCheckMs", min: 10)]
    public int ContainerCheckMs { get; set; } = 60_000;

    /// <summary>The digest user that bypasses ACLs. Written as <c>user:base64(sha1(user:password))</c>; null for none.</summary>
    public string? SuperDigest { get; set; }

    /// <summary>The maximum znode data size.</summary>
    /// <value>1,048,576, or <c>ZooKeeper:JuteMaxBufferBytes</c> if larger.</value>
    [Option("ZNodes:DataBytesMax", min: 1, max: DataBytesLimit)]
    public int DataBytesMax { get; set; } = 1_048_576;

    /// <summary>The maximum operations per multi.</summary>
    /// <value>1,000,000: only its size limits a multi.</value>
    [Option("ZNodes:MultiOperationsMax", min: 1, max: 1_000_000)]
    public int MultiOperationsMax { get; set; } = 1_000_000;

    /// <summary>The maximum size of a multi's paths and data.</summary>
    /// <value>4,194,304, or <c>ZooKeeper:JuteMaxBufferBytes</c> if larger.</value>
    [Option("ZNodes:MultiBytesMax", min: 1, max: 256 * Sizes.MiB)]
    public int MultiBytesMax { get; set; } = 4 * 1_048_576;

    /// <summary>Enforces hard quotas; soft quotas only log.</summary>
    /// <value>false, ZooKeeper's <c>enforceQuota</c>.</value>
    [Option("ZNodes:EnforceQuota")]
    public bool EnforceQuota { get; set; }

    /// <summary>Lets clients read <c>__znodes</c> like any other topic.</summary>
    /// <value>false, because the topic exposes data regardless of znode ACLs.</value>
    [Option("ZNodes:TopicReadable")]
    public bool TopicReadable { get; set; }

    /// <summary>The znode below which the service stores its own znodes, fixed when the cluster is created.</summary>
    /// <value>
    /// <c>/</c>, where tools look for Kafka's znodes. Change it to host an application that needs <c>/brokers</c> or <c>/admin</c>.
    /// </value>
    public ServiceRoot ServiceRoot { get; set; } = ServiceRoot.Default;

    /// <summary>How long changes are kept for topic readers and resuming watch streams.</summary>
    /// <value>86,400,000, a day.</value>
    [Option("ZNodes:HistoryMs", min: 0)]
    public long HistoryMs { get; set; } = 86_400_000;

    /// <summary>Older changes are compacted before their time once so many bytes of newer ones exist; 0 for no limit.</summary>
    /// <value>1,073,741,824, which a new silo copies within seconds.</value>
    [Option("ZNodes:HistoryBytes", min: 64 * Sizes.KiB, Zero = "no limit")]
    public long HistoryBytes { get; set; } = Sizes.GiB;

    /// <summary>
    /// The log growth between checkpoints, which is replayed at startup. If the last checkpoint was larger, its size is used instead.
    /// </summary>
    /// <value>67,108,864, which replays in under a second.</value>
    [Option("ZNodes:CheckpointBytes", min: 64 * Sizes.KiB)]
    public long CheckpointBytes { get; set; } = 64 * 1_048_576;

    /// <summary>The minimum session timeout. Shorter requests are raised to it.</summary>
    /// <value>2 ticks, ZooKeeper's <c>minSessionTimeout</c>.</value>
    [Option("ZooKeeper:SessionTimeoutMsMin", min: 1)]
    public int SessionTimeoutMsMin
    {
        get => field > 0 ? field : 2 * TickTimeMs;
        set;
    }

    /// <summary>The maximum session timeout. Longer requests are lowered to it.</summary>
    /// <value>20 ticks, ZooKeeper's <c>maxSessionTimeout</c>. At least <see cref="SessionTimeoutMsMin"/>.</value>
    public int SessionTimeoutMsMax
    {
        get => field > 0 ? field : 20 * TickTimeMs;
        set;
    }
}
