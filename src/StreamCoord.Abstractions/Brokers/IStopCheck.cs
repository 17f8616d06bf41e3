namespace StreamCoord.Brokers;

/// <summary>Finds out whether the cluster can do without a broker now. Thread-safe.</summary>
internal interface IStopCheck
{
    /// <summary>Checks the quorum and every partition, as they are stored now. Returns null if the cluster has no such broker.</summary>
    Task<StopVerdict?> CheckAsync(NodeId broker);
}

/// <summary>What stopping a broker would do. The sentences count partitions, and name none. Immutable.</summary>
/// <param name="Obstacles">What would stop working only because another broker is down or behind. Empty if it is safe to stop.</param>
/// <param name="Warnings">What stops working whenever this broker is down, because it has too few replicas or voters.</param>
internal sealed record StopVerdict(IReadOnlyList<string> Obstacles, IReadOnlyList<string> Warnings);
