namespace StreamCoord.Grains.Replicas;

/// <summary>A replica's place in <see cref="ReplicaTicks"/>, which has it in its queue at most once. Thread-safe.</summary>
internal sealed class TickSlot(PartitionReplica replica, ReplicaTicks ticks)
{
    // Interlocked.
    private bool _isSkipped;

    /// <summary>True while the ticks skip the replica.</summary>
    public bool IsSkipped => Volatile.Read(ref _isSkipped);

    /// <summary>Call it before checking whether the replica is idle, so that no change is missed.</summary>
    public void Skip() => Interlocked.Exchange(ref _isSkipped, true);

    /// <summary>Includes the replica in the next tick. Call it after a change.</summary>
    public void Resume()
    {
        if (Interlocked.Exchange(ref _isSkipped, false))
        {
            ticks.Schedule(replica);
        }
    }
}
