namespace StreamCoord.Replication;

/// <summary>
/// The follower's side of a <see cref="SharedLease"/>: one renewal counts as a heartbeat for every replica that has joined. Thread-safe.
/// </summary>
internal sealed class LeaseGrant
{
    // Orders renewals and the end, so that RenewedMs is final once End has returned.
    private readonly Lock _lock = new();
    private long _renewedMs = long.MinValue;
    private volatile bool _isEnded;

    /// <summary>Unique across restarts, which end all grants.</summary>
    public Guid Id { get; } = Guid.NewGuid();

    /// <summary>The time of the last renewal on the local clock; <see cref="long.MinValue"/> before the first.</summary>
    public long RenewedMs => Interlocked.Read(ref _renewedMs);

    public bool IsEnded => _isEnded;

    /// <summary>True from the first renewal until the end.</summary>
    public bool IsActive => !IsEnded && RenewedMs != long.MinValue;

    public bool TryRenew(long nowMs)
    {
        lock (_lock)
        {
            if (!_isEnded)
            {
                Interlocked.Exchange(ref _renewedMs, Math.Max(_renewedMs, nowMs));
            }
            return !_isEnded;
        }
    }

    /// <summary>Rejects all later renewals. The leader then sends each partition's own heartbeats again.</summary>
    public void End()
    {
        lock (_lock)
        {
            _isEnded = true;
        }
    }
}
