namespace StreamCoord.Replication;

/// <summary>
/// The lease that a leader's idle partitions share for one follower node. One renewal replaces all their heartbeats. Thread-safe.
/// </summary>
public sealed class SharedLease
{
    private long _confirmedSentMs = long.MinValue;
    private volatile bool _isEnded;

    internal SharedLease(NodeId node, Guid grant, long nowMs) => (Node, Grant, CreatedMs, DueMs) = (node, grant, nowMs, nowMs);

    /// <summary>The follower's node.</summary>
    public NodeId Node { get; }

    /// <summary>The id to pass to that node's <see cref="LeaseGrants.TryRenew"/>.</summary>
    public Guid Grant { get; }

    /// <summary>The send time of the newest accepted renewal; <see cref="long.MinValue"/> before the first.</summary>
    internal long ConfirmedSentMs => Interlocked.Read(ref _confirmedSentMs);

    internal bool IsEnded => _isEnded;

    internal long CreatedMs { get; }

    /// <summary>When the next renewal is due. Guarded by the lock of <see cref="SharedLeases"/>.</summary>
    internal long DueMs { get; set; }

    /// <summary>Records that the follower accepted a renewal.</summary>
    /// <param name="sentMs">The monotonic clock, read before the renewal was sent.</param>
    public void Confirm(long sentMs)
    {
        long before;
        do
        {
            before = ConfirmedSentMs;
        } while (sentMs > before && Interlocked.CompareExchange(ref _confirmedSentMs, sentMs, before) != before);
    }

    /// <summary>Stops the renewals, because the follower rejected one or is offline. Its partitions send heartbeats again.</summary>
    public void End() => _isEnded = true;
}
