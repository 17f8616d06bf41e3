using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.Tiering;

/// <summary>Limits how much of the tier's work a silo does at once. Thread-safe.</summary>
internal sealed class TierLimits(TimeProvider time)
{
    /// <summary>Each running upload holds an object in memory.</summary>
    public SemaphoreSlim Uploads { get; } = new(3);

    /// <summary>A compaction holds an object and a map of keys.</summary>
    public SemaphoreSlim Rewrites { get; } = new(1);

    /// <summary>A check holds a few MiB, and an object if it repairs one.</summary>
    public SemaphoreSlim Checks { get; } = new(3);

    /// <summary>Limits the writes of znodes after a failover of many partitions.</summary>
    public SemaphoreSlim Openings { get; } = new(32);

    public BytePace Pace { get; } = new(time);
}
