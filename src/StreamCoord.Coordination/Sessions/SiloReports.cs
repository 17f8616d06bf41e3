namespace StreamCoord.Coordination.Sessions;

/// <summary>
/// Remembers when each silo last reported its sessions' heartbeats. A silo responds to pings itself, so while it is silent, a session
/// without heartbeats may have a client that still relies on it.
/// </summary>
/// <remarks>One per term of a cluster's sequencer. Times are from a monotonic clock. Not thread-safe.</remarks>
/// <param name="startMs">The start of the term. Earlier terms confirmed their last reports before it.</param>
/// <param name="timeoutMsMax">The longest session timeout.</param>
public sealed class SiloReports(long startMs, int timeoutMsMax)
{
    // When the last two reports of each series arrived. A report can be delayed, but it was sent after the previous one had arrived, so
    // it has all heartbeats up to then.
    private readonly Dictionary<Guid, (long PreviousMs, long LastMs)> _series = [];

    /// <summary>Records a report.</summary>
    /// <param name="series">Identifies the reports of one silo of which each was sent after the response to the previous one.</param>
    /// <param name="nowMs">The current time.</param>
    public void Record(Guid series, long nowMs)
    {
        if (_series.TryGetValue(series, out (long PreviousMs, long LastMs) known))
        {
            _series[series] = (known.LastMs, nowMs);
            return;
        }
        foreach ((Guid other, (_, long lastMs)) in _series)
        {
            if (nowMs >= lastMs + SessionTimeouts.HeldMs(timeoutMsMax))
            {
                _series.Remove(other);
            }
        }
        _series.Add(series, (long.MinValue, nowMs));
    }

    /// <summary>Returns true if the client of a session that is due to expire may still consider itself connected.</summary>
    /// <param name="timeoutMs">The session's timeout.</param>
    /// <param name="dueMs">When the session had been without a heartbeat for its timeout.</param>
    /// <param name="nowMs">The current time.</param>
    public bool MayBeServed(int timeoutMs, long dueMs, long nowMs)
    {
        // A silo that has reported all heartbeats up to this time shows that its client has given up.
        long gaveUpMs = dueMs - timeoutMs + SessionTimeouts.ClientPatienceMs(timeoutMs);
        long heldMs = SessionTimeouts.HeldMs(timeoutMs);
        return nowMs < startMs + heldMs
            || _series.Values.Any(silo => silo.PreviousMs < gaveUpMs && nowMs < Math.Min(silo.LastMs, dueMs) + heldMs);
    }
}
