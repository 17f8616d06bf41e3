using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>
/// Charges one request to the client's quotas and computes its throttle time (KIP-219): the longest delay that any quota requires.
/// Thread-safe.
/// </summary>
internal sealed class RequestThrottle(ClientQuotas? quotas, string user, string clientId, IReadOnlySet<string>? claimed = null)
{
    private static readonly TimeSpan ThreadDelayMax = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    // The longest delay so far; never decreases. Guarded by _gate.
    private TimeSpan _delay;

    /// <summary>A throttle without quotas.</summary>
    public static RequestThrottle None { get; } = new(null, "", "");

    /// <summary>The throttle time.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_gate)
            {
                return _delay;
            }
        }
    }

    /// <summary>The maximum bytes that the quota allows in one fetch.</summary>
    public long FetchBytesMax => quotas?.WindowBytes(user, clientId, claimed) ?? long.MaxValue;

    /// <summary>Records bytes that are sent even above the quota, because their records are locked.</summary>
    public void Delivered(long bytes) => Raise(quotas?.Record(QuotaKind.ConsumerByteRate, user, clientId, bytes, claimed) ?? TimeSpan.Zero);

    /// <summary>Records produced bytes.</summary>
    public void Produced(long bytes) => Raise(quotas?.Record(QuotaKind.ProducerByteRate, user, clientId, bytes, claimed) ?? TimeSpan.Zero);

    /// <summary>
    /// Records fetched bytes. Returns false if they exceed the quota; the response is then empty and the client retries later.
    /// </summary>
    public bool TryFetch(long bytes)
    {
        TimeSpan delay = quotas?.Record(QuotaKind.ConsumerByteRate, user, clientId, bytes, claimed) ?? TimeSpan.Zero;
        if (delay > TimeSpan.Zero)
        {
            quotas!.TakeBack(QuotaKind.ConsumerByteRate, user, clientId, bytes, claimed);
            Raise(delay);
        }
        return delay == TimeSpan.Zero;
    }

    /// <summary>
    /// Charges created or deleted partitions to the quota. If false, respond with <see cref="ErrorCode.ThrottlingQuotaExceeded"/>.
    /// </summary>
    /// <param name="partitions">The number of partitions.</param>
    /// <param name="isStrict">Whether the request version supports that error. Older versions succeed and are then throttled.</param>
    public bool TryMutate(double partitions, bool isStrict)
    {
        (bool isTaken, TimeSpan wait) = quotas?.Mutate(user, clientId, partitions, isStrict, claimed) ?? (true, TimeSpan.Zero);
        Raise(wait);
        return isTaken;
    }

    /// <summary>Starts measuring the request's thread time.</summary>
    public long BeginWork() => quotas?.Time.GetTimestamp() ?? 0;

    /// <summary>Charges the elapsed thread time to the request quota.</summary>
    public void EndWork(long begun)
    {
        if (quotas is not null)
        {
            TimeSpan delay = quotas.Record(
                QuotaKind.RequestPercentage,
                user,
                clientId,
                quotas.Time.GetElapsedTime(begun).TotalSeconds * 100,
                claimed
            );
            Raise(delay < ThreadDelayMax ? delay : ThreadDelayMax);
        }
    }

    private void Raise(TimeSpan delay)
    {
        if (delay > TimeSpan.Zero)
        {
            lock (_gate)
            {
                _delay = delay > _delay ? delay : _delay;
            }
        }
    }
}
