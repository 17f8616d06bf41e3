using StreamCoord.Brokers;

namespace StreamCoord.Grains.Balancing;

/// <summary>Options for healing and balancing. The controller's apply, so use the same values on all silos. Immutable.</summary>
internal sealed record BalanceOptions
{
    /// <summary>
    /// <c>Balance:Mode</c>: when replicas move, unless the tool has set a mode; Auto is Continuous in new clusters, otherwise Off.
    /// </summary>
    public BalanceMode? Mode { get; init; }

    /// <summary>
    /// <c>Balance:BytesPerSecond</c>: what a silo may send, and receive, for reassignments, unless the tool has set it; 0 for no limit.
    /// </summary>
    public long BytesPerSecond { get; init; } = 20_000_000;

    /// <summary><c>Balance:HealAfterMs</c>: how long a silo may be away before its replicas are rebuilt elsewhere.</summary>
    public int HealAfterMs { get; init; } = 900_000;

    /// <summary><c>Balance:AwayPercentMax</c>: nothing moves while a larger share of the silos is away.</summary>
    public int AwayPercentMax { get; init; } = 40;

    /// <summary><c>Balance:DiskPercentMax</c>: the disk usage above which a silo gives replicas away.</summary>
    public int DiskPercentMax { get; init; } = 80;

    /// <summary><c>Balance:MovesMax</c>: how many partitions the balancer copies at once.</summary>
    public int MovesMax { get; init; } = 8;

    /// <summary><c>Balance:IntervalMs</c>: how often the cluster is examined, and how long balancing waits after a silo starts.</summary>
    public int IntervalMs { get; init; } = 60_000;

    /// <summary><c>Balance:TrafficWindowMs</c>: the period over which traffic is averaged.</summary>
    public int TrafficWindowMs { get; init; } = 900_000;
}
