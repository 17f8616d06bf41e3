using StreamCoord.Brokers;
using StreamCoord.Configuration;

namespace StreamCoord.Grains.Balancing;

/// <summary>Options for healing and balancing. The controller's apply, so use the same values on all silos. Immutable.</summary>
internal sealed record BalanceOptions
{
    public const long DefaultBytesPerSecond = 20_000_000;

    /// <summary>When replicas move, unless the tool has set a mode; Auto is Continuous.</summary>
    [Option("Balance:Mode")]
    public BalanceMode? Mode { get; init; }

    /// <summary>
    /// What a silo may send, and receive, for reassignments, unless the tool has set it; 0 for no limit. The default does not apply to
    /// healing.
    /// </summary>
    [Option("Balance:BytesPerSecond", min: 0)]
    public long BytesPerSecond { get; init; } = DefaultBytesPerSecond;

    /// <summary>How long a silo may be away before its replicas are rebuilt elsewhere.</summary>
    [Option("Balance:HealAfterMs", min: 1_000)]
    public int HealAfterMs { get; init; } = 900_000;

    /// <summary>Nothing moves while a larger share of the silos is away.</summary>
    [Option("Balance:AwayPercentMax", min: 0, max: 100)]
    public int AwayPercentMax { get; init; } = 40;

    /// <summary>The disk usage above which a silo gives replicas away.</summary>
    [Option("Balance:DiskPercentMax", min: 10, max: 100)]
    public int DiskPercentMax { get; init; } = 80;

    /// <summary>How many partitions the balancer copies at once.</summary>
    [Option("Balance:MovesMax", min: 1, max: 1_000)]
    public int MovesMax { get; init; } = 8;

    /// <summary>How often the cluster is examined, and how long balancing waits after a silo starts.</summary>
    [Option("Balance:IntervalMs", min: 100, max: 600_000)]
    public int IntervalMs { get; init; } = 60_000;
}
