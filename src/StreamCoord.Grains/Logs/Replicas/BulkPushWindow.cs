using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Learns how many bytes of bulk pushes one node may have in flight (ADR 0067). They share its network, cores and disk with small pushes,
/// so the window shrinks while those are delayed. No I/O; not thread-safe.
/// </summary>
/// <param name="options">Supplies the heartbeat interval, within which a bulk push should end too.</param>
internal sealed class BulkPushWindow(ReplicationOptions options)
{
    /// <summary>One push, so that bulk work never starves.</summary>
    public const int BytesMin = 1024 * 1024;

    /// <summary>Enough for 1 GB/s at a round trip of 30 ms.</summary>
    public const int BytesMax = 32 * 1024 * 1024;

    /// <summary>A small push is late if it takes this much longer than twice its usual time.</summary>
    private const int SlackMs = 10;

    // What small pushes take without bulk ones; null before the first.
    private double? _usualMs;

    // When the last bulk push ended.
    private long _bulkMs = long.MinValue;

    // The small pushes since then, and how many of them were late.
    private int _smallCount;
    private int _lateCount;

    /// <summary>The current size.</summary>
    public int SizeBytes { get; private set; } = 4 * 1024 * 1024;

    /// <summary>Learns from the reply to a heartbeat, or to a push of live or internal records.</summary>
    public void SmallEnded(long sentMs, long nowMs)
    {
        double tookMs = nowMs - sentMs;
        double usualMs = _usualMs ?? tookMs;
        bool isBesideBulk = nowMs < _bulkMs + options.LeaseMs;
        _usualMs =
            usualMs
            + (
                (tookMs - usualMs)
                / (
                    tookMs < usualMs ? 2
                    : isBesideBulk ? double.PositiveInfinity
                    : 16
                )
            );
        (_smallCount, _lateCount) = isBesideBulk ? (_smallCount + 1, _lateCount + (tookMs > (2 * usualMs) + SlackMs ? 1 : 0)) : (0, 0);
    }

    /// <summary>Learns from a bulk push, whether or not it has succeeded.</summary>
    /// <param name="sizeBytes">Its size.</param>
    /// <param name="sentMs">When it was sent.</param>
    /// <param name="nowMs">The monotonic clock.</param>
    /// <param name="wasLimit">Whether other pushes waited for the window. Otherwise this one says nothing about a larger window.</param>
    public void BulkEnded(int sizeBytes, long sentMs, long nowMs, bool wasLimit)
    {
        bool isTooLarge = 4 * _lateCount > _smallCount || nowMs - sentMs > options.HeartbeatMs + (2 * (_usualMs ?? 0));
        int changeBytes =
            isTooLarge ? -sizeBytes / 2
            : wasLimit ? sizeBytes / 8
            : 0;
        SizeBytes = Math.Clamp(SizeBytes + changeBytes, BytesMin, BytesMax);
        (_bulkMs, _smallCount, _lateCount) = (nowMs, 0, 0);
    }
}
