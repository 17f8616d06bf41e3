using System.Collections.Concurrent;
using StreamCoord.Topics;

namespace StreamCoord.Security;

/// <summary>
/// Tracks the usage of users and clients that have a quota, across all protocols. One per silo, counting only that silo's traffic.
/// Thread-safe.
/// </summary>
/// <remarks>
/// A method's <c>claimed</c> has the roles in the user's token, which count like its assigned ones.
/// Idle meters are evicted when there are many. Invariant: meters &lt;= meters used within <see cref="RateMeter.SamplesMax"/> seconds +
/// <see cref="MetersBeforeSweep"/>.
/// </remarks>
public sealed class ClientQuotas(ISecurityStore store, TimeProvider time)
{
    private const int MetersBeforeSweep = 10_000;

    // Each meter is guarded by a lock on the meter itself.
    private readonly ConcurrentDictionary<(QuotaKind Kind, QuotaEntity Sharing), Meter> _meters = new();
    private readonly long _started = time.GetTimestamp();

    // The meter count at which idle meters are evicted. Accessed with Volatile.
    private int _sweepAt = MetersBeforeSweep;

    /// <summary>The clock used for measuring.</summary>
    public TimeProvider Time => time;

    /// <summary>Whether no quotas are set.</summary>
    public bool IsEmpty => store.Current.Quotas.IsEmpty;

    /// <summary>Records usage and returns the client's throttle time.</summary>
    public TimeSpan Record(QuotaKind kind, string user, string clientId, double amount, IReadOnlySet<string>? claimed = null) =>
        Record(kind, Find(kind, user, clientId, claimed), amount);

    /// <summary>Records a new connection from an address and returns the throttle time.</summary>
    public TimeSpan RecordConnection(string ip) =>
        Record(QuotaKind.ConnectionCreationRate, store.Current.Quotas.Find(QuotaKind.ConnectionCreationRate, ip), 1);

    /// <summary>Subtracts usage that was recorded but did not occur.</summary>
    public void TakeBack(QuotaKind kind, string user, string clientId, double amount, IReadOnlySet<string>? claimed = null)
    {
        if (Find(kind, user, clientId, claimed) is { } quota)
        {
            Meter meter = MeterOf(kind, quota.Sharing);
            lock (meter)
            {
                meter.Rate.Record(-amount, Now());
            }
        }
    }

    /// <summary>
    /// The most bytes a client can fetch at once without being throttled for longer than one window. Unlimited without a quota.
    /// </summary>
    public long WindowBytes(string user, string clientId, IReadOnlySet<string>? claimed = null) =>
        Find(QuotaKind.ConsumerByteRate, user, clientId, claimed) is { } quota
            ? (long)Math.Min(quota.Limit * RateMeter.WindowSecondsMin, long.MaxValue)
            : long.MaxValue;

    /// <summary>
    /// Charges controller mutations to a client's token bucket. If the bucket is exhausted, a strict request is rejected; any other is
    /// accepted and throttled.
    /// </summary>
    public (bool IsTaken, TimeSpan Wait) Mutate(
        string user,
        string clientId,
        double count,
        bool isStrict,
        IReadOnlySet<string>? claimed = null
    )
    {
        // An invalid partition count is rejected later, so do not charge for it.
        if (count is < 1 or > CreateTopicRequest.PartitionCountMax)
        {
            return (true, TimeSpan.Zero);
        }
        if (Find(QuotaKind.ControllerMutationRate, user, clientId, claimed) is not { } quota)
        {
            return (true, TimeSpan.Zero);
        }
        Meter meter = MeterOf(QuotaKind.ControllerMutationRate, quota.Sharing);
        lock (meter)
        {
            return isStrict ? meter.Bucket.TryTake(count, quota.Limit, Now()) : (true, meter.Bucket.Take(count, quota.Limit, Now()));
        }
    }

    private (double Limit, QuotaEntity Sharing)? Find(QuotaKind kind, string user, string clientId, IReadOnlySet<string>? claimed)
    {
        (AclSet acls, _, QuotaTable quotas) = store.Current;
        return quotas.Find(
            kind,
            user,
            clientId,
            quotas.HasRoles ? acls.RequesterOf($"{Principal.UserType}:{user}", AclRule.AnyHost, claimed) : default
        );
    }

    private TimeSpan Record(QuotaKind kind, (double Limit, QuotaEntity Sharing)? quota, double amount)
    {
        if (quota is not { } found)
        {
            return TimeSpan.Zero;
        }
        Meter meter = MeterOf(kind, found.Sharing);
        lock (meter)
        {
            meter.Rate.Record(amount, Now());
            return meter.Rate.Delay(found.Limit, Now());
        }
    }

    private Meter MeterOf(QuotaKind kind, QuotaEntity sharing)
    {
        if (_meters.TryGetValue((kind, sharing), out Meter? meter))
        {
            return meter;
        }
        // Sweep first, because a new meter looks idle.
        if (_meters.Count >= Volatile.Read(ref _sweepAt))
        {
            Sweep();
        }
        return _meters.GetOrAdd((kind, sharing), _ => new Meter());
    }

    private void Sweep()
    {
        foreach (((QuotaKind Kind, QuotaEntity Sharing) key, Meter meter) in _meters)
        {
            lock (meter)
            {
                bool isUnused = key.Kind == QuotaKind.ControllerMutationRate ? meter.Bucket.IsIdle(Now()) : meter.Rate.IsOver(Now());
                if (isUnused)
                {
                    _meters.TryRemove(KeyValuePair.Create(key, meter));
                }
            }
        }
        Volatile.Write(ref _sweepAt, _meters.Count + MetersBeforeSweep);
    }

    private TimeSpan Now() => time.GetElapsedTime(_started);

    private sealed class Meter
    {
        public RateMeter Rate { get; } = new();

        public TokenBucket Bucket { get; } = new();
    }
}
