using System.Security.Cryptography;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>The fetch sessions of a silo (KIP-227). Safe for concurrent use.</summary>
/// <remarks>
/// Holds at most <see cref="KafkaGatewayOptions.FetchSessionsMax"/> sessions. The total
/// <see cref="KafkaGatewayOptions.FetchSessionPartitionsMax"/> is enforced when a session is created. Clients without a session use full
/// fetches. A session can be evicted after two idle minutes, or for a larger session once it is two minutes old.
/// </remarks>
internal sealed class FetchSessions(KafkaGatewayOptions options, TimeProvider time)
{
    /// <summary>No session.</summary>
    public const int None = 0;

    private const long EvictableAfterMs = 120_000;

    private readonly Lock _gate = new();

    // The sessions by id. Guarded by _gate, which is taken before a session's own lock.
    private readonly Dictionary<int, FetchSession> _sessions = [];

    // Guarded by _gate.
    private long _sessionlessCount;

    /// <summary>The monotonic time in milliseconds, used for session age.</summary>
    public long NowMs => (long)time.GetElapsedTime(0, time.GetTimestamp()).TotalMilliseconds;

    /// <summary>The number of sessions.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _sessions.Count;
            }
        }
    }

    /// <summary>Returns the session with this id, or null.</summary>
    public FetchSession? Find(int id)
    {
        lock (_gate)
        {
            return _sessions.GetValueOrDefault(id);
        }
    }

    /// <summary>Begins a session; null when there is no room.</summary>
    public FetchSession? TryBegin(bool usesTopicIds, IReadOnlyList<FetchTarget> targets)
    {
        lock (_gate)
        {
            if (targets.Count == 0 || !TryMakeRoom(targets.Count))
            {
                return null;
            }
            int id;
            do
            {
                // The id must be unpredictable: another client could use it to disrupt the session.
                id = RandomNumberGenerator.GetInt32(1, int.MaxValue);
            } while (_sessions.ContainsKey(id));
            var session = new FetchSession(id, usesTopicIds, targets, NowMs);
            _sessions.Add(id, session);
            return session;
        }
    }

    /// <summary>Ends a session; no effect when there is none.</summary>
    public void End(int id)
    {
        lock (_gate)
        {
            _sessions.Remove(id, out FetchSession? ended);
            ended?.Dispose();
        }
    }

    /// <summary>Whether the session, on its own, is within the partition limit for all sessions.</summary>
    public bool MayKeep(FetchSession session) => session.Count <= options.FetchSessionPartitionsMax;

    /// <summary>Counts the partitions that connections without a session watch between fetches. A negative count always succeeds.</summary>
    public bool TryAddSessionless(int partitionCount)
    {
        if (partitionCount == 0)
        {
            return true;
        }
        lock (_gate)
        {
            bool fits = _sessionlessCount + partitionCount <= options.FetchSessionPartitionsMax;
            _sessionlessCount += fits ? partitionCount : 0;
            return fits;
        }
    }

    private bool TryMakeRoom(int partitionCount)
    {
        if (options.FetchSessionsMax == 0 || partitionCount > options.FetchSessionPartitionsMax)
        {
            return false;
        }
        while (
            _sessions.Count >= options.FetchSessionsMax
            || _sessions.Values.Sum(session => (long)session.Count) + partitionCount > options.FetchSessionPartitionsMax
        )
        {
            if (FindEvictable(partitionCount) is not { } evicted)
            {
                return false;
            }
            End(evicted.Id);
        }
        return true;
    }

    private FetchSession? FindEvictable(int partitionCount)
    {
        long before = NowMs - EvictableAfterMs;
        return _sessions.Values.Where(session => session.LastUsedMs < before).MinBy(session => session.LastUsedMs)
            ?? _sessions
                .Values.Where(session => session.CreatedMs < before && session.Count < partitionCount)
                .MinBy(session => session.Count);
    }
}
