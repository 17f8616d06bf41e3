using System.Collections.Concurrent;

namespace StreamCoord.Security;

/// <summary>What a user has sent to one silo and received from it, and how long quotas have made it wait.</summary>
/// <param name="User">Null for the sum of the users that are not counted by name.</param>
/// <param name="BytesIn">Null for anonymous clients, whose bytes are not counted.</param>
/// <param name="BytesOut">Null for anonymous clients.</param>
/// <param name="Throttled">The sum over its connections and requests.</param>
public readonly record struct UserTotals(string? User, long? BytesIn, long? BytesOut, TimeSpan Throttled);

/// <summary>
/// Counts the traffic and the throttling of each user, across all protocols and whether or not it has a quota. One per silo. Thread-safe;
/// counting for a known user takes no lock and reads no clock.
/// </summary>
/// <remarks>Invariant: at most <see cref="UsersMax"/> users have totals of their own. All others share one.</remarks>
public sealed class UserTraffic(TimeProvider time)
{
    /// <summary>The most users that are counted by name.</summary>
    public const int UsersMax = 1_000;

    private const int NameLengthMax = 1_024;

    /// <summary>Long enough for a nightly job to keep its totals. Monitoring misses the increase with which a series begins.</summary>
    private static readonly TimeSpan IdleMax = TimeSpan.FromHours(25);

    // Guards additions to and removals from _users, _count, and each tally's Seen.
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, Tally> _users = new(StringComparer.Ordinal);
    private readonly Tally _others = new();
    private volatile int _count;

    /// <summary>Counts bytes of records from a user.</summary>
    public void AddIn(string user, long sizeBytes)
    {
        if (IsCounted(user, sizeBytes))
        {
            Interlocked.Add(ref TallyOf(user).BytesIn, sizeBytes);
        }
    }

    /// <summary>Counts bytes of records for a user.</summary>
    public void AddOut(string user, long sizeBytes)
    {
        if (IsCounted(user, sizeBytes))
        {
            Interlocked.Add(ref TallyOf(user).BytesOut, sizeBytes);
        }
    }

    /// <summary>Counts bytes in the direction that a byte-rate quota limits.</summary>
    public void Add(QuotaKind kind, string user, long sizeBytes)
    {
        AddIn(user, kind == QuotaKind.ProducerByteRate ? sizeBytes : 0);
        AddOut(user, kind == QuotaKind.ConsumerByteRate ? sizeBytes : 0);
    }

    /// <summary>Counts a delay, or the time after which a refused request may be retried.</summary>
    public void AddThrottle(string user, TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
        {
            Interlocked.Add(ref TallyOf(user).ThrottledTicks, wait.Ticks);
        }
    }

    /// <summary>Returns the totals, and forgets the users whose totals it has found unchanged for over a day.</summary>
    public IReadOnlyList<UserTotals> Collect()
    {
        long now = time.GetTimestamp();
        List<UserTotals> all = [];
        lock (_lock)
        {
            foreach ((string user, Tally tally) in _users)
            {
                UserTotals totals = tally.Read(user);
                tally.Seen = tally.Seen.Totals == totals ? tally.Seen : (totals, now);
                if (time.GetElapsedTime(tally.Seen.Since, now) <= IdleMax)
                {
                    all.Add(totals);
                }
                else if (_users.TryRemove(user, out _))
                {
                    _count--;
                }
            }
        }
        return _others.Read(null) is var others && others != new UserTotals(null, 0, 0, TimeSpan.Zero) ? [.. all, others] : all;
    }

    // Only some interfaces measure what anonymous clients transfer, so a total would be wrong.
    private static bool IsCounted(string user, long sizeBytes) => sizeBytes > 0 && user != Principal.Anonymous.Name;

    private Tally TallyOf(string user)
    {
        if (_users.TryGetValue(user, out Tally? tally))
        {
            return tally;
        }
        if (_count >= UsersMax || user.Length > NameLengthMax)
        {
            return _others;
        }
        lock (_lock)
        {
            if (_count < UsersMax && _users.TryAdd(user, new Tally()))
            {
                _count++;
            }
            return _users.GetValueOrDefault(user, _others);
        }
    }

    private sealed class Tally
    {
        // Updated with Interlocked.
        public long BytesIn;
        public long BytesOut;
        public long ThrottledTicks;

        /// <summary>The totals at the last collection, and the time of the first collection that found them.</summary>
        public (UserTotals Totals, long Since) Seen { get; set; }

        public UserTotals Read(string? user) =>
            user == Principal.Anonymous.Name
                ? new(user, null, null, new(Volatile.Read(ref ThrottledTicks)))
                : new(user, Volatile.Read(ref BytesIn), Volatile.Read(ref BytesOut), new(Volatile.Read(ref ThrottledTicks)));
    }
}
