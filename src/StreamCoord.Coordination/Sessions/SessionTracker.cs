namespace StreamCoord.Coordination.Sessions;

/// <summary>
/// Tracks live sessions and expires them. <see cref="Advance"/> moves the tracker's own clock by the elapsed time, but by at most one tick.
/// So a long process or machine pause, during which no heartbeat can be received, does not expire sessions.
/// </summary>
/// <remarks>
/// A heartbeat takes effect at the next <see cref="Advance"/>. The session then lasts at least its timeout and at most one tick more, on
/// the tracker's clock. Advance at least once per tick, or the clock runs slow. Not thread-safe: only its sequencer calls it. In memory
/// only, so after a failover every session has its full timeout.
/// </remarks>
public sealed class SessionTracker
{
    private readonly int _tickMs;
    private readonly Dictionary<SessionId, TrackedSession> _sessions = [];

    /// <summary>
    /// Sessions bucketed by the tick of their next check, which is never after their expiry. A heartbeat does not move a session; it is
    /// moved when its bucket comes due.
    /// </summary>
    private readonly Dictionary<long, List<TrackedSession>> _byTick = [];

    // Sessions with a heartbeat since the last Advance.
    private readonly List<TrackedSession> _touched = [];

    // The caller's time at the last Advance.
    private long _lastMs;

    // The tracker's own clock, from 0.
    private long _clockMs;

    // The next tick to process.
    private long _tick;

    /// <summary>A tracker without sessions.</summary>
    /// <param name="tickMs">The expiry granularity in milliseconds, at least 1.</param>
    /// <param name="nowMs">The current time, from any origin. If the time goes backward, the tracker's clock skips one step.</param>
    public SessionTracker(int tickMs, long nowMs)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(tickMs);
        (_tickMs, _lastMs) = (tickMs, nowMs);
    }

    /// <summary>The number of live sessions.</summary>
    public int Count => _sessions.Count;

    /// <summary>
    /// Receives a session that is due to expire, and the caller's time at which it became due. If it returns true, the session lasts
    /// another tick.
    /// </summary>
    public Func<SessionId, long, bool>? DelaysExpiry { get; set; }

    /// <summary>Adds a session or changes its timeout. Counts as a heartbeat.</summary>
    /// <param name="session">The session.</param>
    /// <param name="timeoutMs">The session timeout in milliseconds, at least 1.</param>
    public void Add(SessionId session, int timeoutMs)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(timeoutMs);
        if (!_sessions.TryGetValue(session, out TrackedSession? tracked))
        {
            _sessions.Add(session, tracked = new TrackedSession(session));
        }
        tracked.TimeoutMs = timeoutMs;
        RecordHeartbeat(tracked);
    }

    /// <summary>Records a heartbeat. Returns false if the session is unknown or has ended.</summary>
    public bool Touch(SessionId session)
    {
        if (!_sessions.TryGetValue(session, out TrackedSession? tracked))
        {
            return false;
        }
        RecordHeartbeat(tracked);
        return true;
    }

    /// <summary>Removes a closed session. Returns false if it is unknown.</summary>
    public bool Remove(SessionId session)
    {
        if (!_sessions.Remove(session, out TrackedSession? tracked))
        {
            return false;
        }
        tracked.HasEnded = true;
        return true;
    }

    /// <summary>Returns true if the session is live.</summary>
    public bool Contains(SessionId session) => _sessions.ContainsKey(session);

    /// <summary>Returns a live session's timeout in milliseconds.</summary>
    public int TimeoutMsOf(SessionId session) => _sessions[session].TimeoutMs;

    /// <summary>Makes a connection the one owner of a session. False when the session is not known.</summary>
    /// <param name="session">The session.</param>
    /// <param name="connection">The connection; not 0.</param>
    public bool Own(SessionId session, long connection)
    {
        Invariant.Holds(connection != 0);
        if (!_sessions.TryGetValue(session, out TrackedSession? tracked))
        {
            return false;
        }
        tracked.Owner = connection;
        return true;
    }

    /// <summary>
    /// Returns true if the connection owns the live session, the session has had no owner in this tracker, or <paramref name="connection"/>
    /// is 0, which skips the check. Returns false if the session has moved.
    /// </summary>
    public bool IsOwner(SessionId session, long connection) =>
        connection == 0
        || (_sessions.TryGetValue(session, out TrackedSession? tracked) && (tracked.Owner == 0 || tracked.Owner == connection));

    /// <summary>Lists the live sessions and the milliseconds until each expires without another heartbeat.</summary>
    public IEnumerable<(SessionId Session, long LeftMs)> List() =>
        _sessions.Values.Select(tracked => (tracked.Session, (ExpiryTickOf(tracked) * _tickMs) - _clockMs));

    /// <summary>Records a heartbeat for every session.</summary>
    public void RestartAll()
    {
        foreach (TrackedSession tracked in _sessions.Values)
        {
            RecordHeartbeat(tracked);
        }
    }

    /// <summary>Advances the clock. Removes the expired sessions and returns them for the caller to close.</summary>
    /// <param name="nowMs">The current time, from the same origin as in the constructor.</param>
    public IReadOnlyList<SessionId> Advance(long nowMs)
    {
        _clockMs += Math.Clamp(nowMs - _lastMs, 0, _tickMs);
        _lastMs = nowMs;
        foreach (TrackedSession tracked in _touched)
        {
            Restart(tracked);
        }
        _touched.Clear();

        List<SessionId>? ended = null;
        for (; _tick <= _clockMs / _tickMs; _tick++)
        {
            if (_byTick.Remove(_tick, out List<TrackedSession>? due))
            {
                EndDue(due, ref ended);
            }
        }
        return ended ?? (IReadOnlyList<SessionId>)[];
    }

    private void RecordHeartbeat(TrackedSession tracked)
    {
        if (!tracked.HasHeartbeat)
        {
            tracked.HasHeartbeat = true;
            _touched.Add(tracked);
        }
    }

    private void Restart(TrackedSession tracked)
    {
        tracked.ExpiryTick = ExpiryTickOf(tracked);
        (tracked.HasHeartbeat, tracked.DueMs) = (false, null);
        if (tracked.ExpiryTick < tracked.ListedTick)
        {
            Enlist(tracked);
        }
    }

    private long ExpiryTickOf(TrackedSession tracked) =>
        tracked.HasHeartbeat ? ((_clockMs + tracked.TimeoutMs) / _tickMs) + 1 : tracked.ExpiryTick;

    private void Enlist(TrackedSession tracked)
    {
        tracked.ListedTick = tracked.ExpiryTick;
        if (!_byTick.TryGetValue(tracked.ListedTick, out List<TrackedSession>? list))
        {
            _byTick.Add(tracked.ListedTick, list = []);
        }
        list.Add(tracked);
    }

    private void EndDue(List<TrackedSession> due, ref List<SessionId>? ended)
    {
        foreach (TrackedSession tracked in due)
        {
            // A session whose timeout was shortened leaves a stale entry in its old bucket.
            if (tracked.HasEnded || tracked.ListedTick != _tick)
            {
                continue;
            }
            if (tracked.ExpiryTick <= _tick && DelaysExpiry?.Invoke(tracked.Session, tracked.DueMs ??= _lastMs) == true)
            {
                tracked.ExpiryTick = _tick + 1;
            }
            if (tracked.ExpiryTick > _tick)
            {
                Enlist(tracked);
                continue;
            }
            Remove(tracked.Session);
            (ended ??= []).Add(tracked.Session);
        }
    }
}

/// <summary>The state of one session in a <see cref="SessionTracker"/>.</summary>
internal sealed class TrackedSession(SessionId session)
{
    public SessionId Session { get; } = session;

    public int TimeoutMs { get; set; }

    /// <summary>The owning connection, or 0 if there is none yet.</summary>
    public long Owner { get; set; }

    /// <summary>The tick at which the session expires.</summary>
    public long ExpiryTick { get; set; }

    /// <summary>When it became due, if its expiry is being delayed.</summary>
    public long? DueMs { get; set; }

    /// <summary>The tick of its next expiry check.</summary>
    public long ListedTick { get; set; } = long.MaxValue;

    /// <summary>True if a heartbeat has arrived since the clock last advanced.</summary>
    public bool HasHeartbeat { get; set; }

    public bool HasEnded { get; set; }
}
