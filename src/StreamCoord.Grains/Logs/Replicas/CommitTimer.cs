using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Measures the time from a leader's write to its commit, and compares the leader's disk with its followers. Samples one write at a time,
/// so the cost does not grow with throughput. No I/O; not thread-safe.
/// </summary>
internal struct CommitTimer
{
    private const int SamplesMin = 5;

    /// <summary>A slow leader takes this many times as long as its followers, and <see cref="DelayMin"/> longer.</summary>
    private const int SlowFactor = 4;

    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(20);

    /// <summary>A shorter spell is not worth a change of the leader.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    // FollowersTook is set if enough of them have the write before the leader has flushed it.
    private (LeaderReplica Term, Offset End, long Timestamp, TimeSpan WriteTook, bool IsFlushPutOff, TimeSpan? FollowersTook)? _awaited;

    // The samples since the first slow one.
    private (LeaderReplica Term, long Timestamp, int Count, int SlowCount)? _spell;
    private bool _isLeaderSlow;

    /// <summary>Starts a sample after the log has grown or was flushed, unless one is running.</summary>
    public void Begin(LeaderReplica term, Offset end, TimeSpan writeTook, bool isFlushPutOff, long timestamp)
    {
        if (end > term.HighWatermark && _awaited?.Term != term)
        {
            _awaited = (term, end, timestamp, writeTook, isFlushPutOff, null);
        }
    }

    /// <summary>Returns how long the sampled write took, if it is now committed; otherwise null.</summary>
    public TimeSpan? TryEnd(LeaderReplica term, TimeProvider time)
    {
        if (_awaited is not { } awaited || awaited.Term != term)
        {
            return null;
        }
        if (term.HighWatermark < awaited.End)
        {
            if (awaited.FollowersTook is null && term.IsWaitingForItself(awaited.End))
            {
                _awaited = awaited with { FollowersTook = time.GetElapsedTime(awaited.Timestamp) };
            }
            return null;
        }
        _awaited = null;
        TimeSpan took = time.GetElapsedTime(awaited.Timestamp);
        // If the followers came last, the flush's time is unknown, but has delayed nothing. A flush that was put off comes last on
        // any disk, so its time says nothing either.
        TimeSpan own = awaited.WriteTook + (awaited.FollowersTook is null || awaited.IsFlushPutOff ? TimeSpan.Zero : took);
        TimeSpan others = awaited.FollowersTook ?? took;
        // Under Kafka's rule, a slow disk would delay commits on a follower too.
        Count(term, time, isSlow: term.InSync.LaggingMax > 0 && own > SlowFactor * others && own - others > DelayMin);
        return took;
    }

    /// <summary>Returns true once after each period in which the leader's disk has delayed nearly all commits.</summary>
    public bool TakeIsLeaderSlow()
    {
        (bool isSlow, _isLeaderSlow) = (_isLeaderSlow, false);
        return isSlow;
    }

    private void Count(LeaderReplica term, TimeProvider time, bool isSlow)
    {
        if (_spell is not { } spell || spell.Term != term)
        {
            _spell = isSlow ? (term, time.GetTimestamp(), 1, 1) : null;
            return;
        }
        (spell.Count, spell.SlowCount) = (spell.Count + 1, spell.SlowCount + (isSlow ? 1 : 0));
        bool isOver = spell.Count >= SamplesMin && time.GetElapsedTime(spell.Timestamp) >= Window;
        _isLeaderSlow |= isOver && 5 * spell.SlowCount >= 4 * spell.Count;
        _spell = isOver ? null : spell;
    }
}
