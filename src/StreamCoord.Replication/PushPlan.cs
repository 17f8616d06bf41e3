namespace StreamCoord.Replication;

/// <summary>A planned push, before its batches are read from the log. Immutable.</summary>
/// <param name="Node">The receiver.</param>
/// <param name="Number">The sequence number.</param>
/// <param name="From">The start offset.</param>
/// <param name="HasBatches">False for a heartbeat, or for a probe that checks whether the logs match at <paramref name="From"/>.</param>
/// <param name="IsReset">See <see cref="Push.IsReset"/>.</param>
public sealed record PushPlan(NodeId Node, long Number, Offset From, bool HasBatches, bool IsReset)
{
    /// <summary>True for a heartbeat to a follower that has everything. See <see cref="Push.IdleLeader"/>.</summary>
    public bool IsIdle { get; init; }
}
