using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Measures the time from a leader's write to its commit. Samples one write at a time, so the cost does not grow with throughput. No I/O;
/// not thread-safe.
/// </summary>
internal struct CommitTimer
{
    private (LeaderReplica Term, Offset End, long Timestamp)? _awaited;

    /// <summary>Starts a sample after the log has grown or was flushed, unless one is running.</summary>
    public void Begin(LeaderReplica term, Offset end, long timestamp)
    {
        if (end > term.HighWatermark && _awaited?.Term != term)
        {
            _awaited = (term, end, timestamp);
        }
    }

    /// <summary>Returns the sampled write's timestamp if it is now committed; otherwise null.</summary>
    public long? TryEnd(LeaderReplica term)
    {
        if (_awaited is not { } awaited || awaited.Term != term || term.HighWatermark < awaited.End)
        {
            return null;
        }
        _awaited = null;
        return awaited.Timestamp;
    }
}
