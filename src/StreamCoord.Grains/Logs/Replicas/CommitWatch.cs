namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Detects a stalled high watermark, so that waiting appends can fail before their clients time out. No I/O; not thread-safe.
/// </summary>
internal struct CommitWatch
{
    /// <summary>The stall timeout, which is shorter than client request timeouts.</summary>
    public const int PatienceMs = 10_000;

    private (Offset HighWatermark, long SinceMs)? _still;

    /// <summary>
    /// Returns true and resets if appends have waited longer than <see cref="PatienceMs"/> without the high watermark advancing.
    /// </summary>
    public bool IsOverdue(Offset highWatermark, bool isAnyWaiting, long nowMs)
    {
        if (isAnyWaiting && _still is { } still && still.HighWatermark == highWatermark)
        {
            bool isOverdue = nowMs - still.SinceMs > PatienceMs;
            _still = isOverdue ? null : still;
            return isOverdue;
        }
        _still = isAnyWaiting ? (highWatermark, nowMs) : null;
        return false;
    }
}
