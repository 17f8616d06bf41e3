namespace StreamCoord.Log.Storage;

/// <summary>
/// Delays a write until the callers of the last flush have sent their next appends. They resume one by one, so the first would otherwise
/// get a flush to itself, and the rest would wait for the next. Not thread-safe.
/// </summary>
internal sealed class ReturningCallers(TimeProvider time)
{
    // A caller whose append just completed usually sends the next one within this time, or much later.
    private static readonly TimeSpan WaitMax = TimeSpan.FromMicroseconds(500);

    // Bounds the wait if the clock does not advance. Normally WaitMax elapses long before.
    private const int ChecksMax = 10_000;

    // The appends that the next write waits for, and for how long.
    private int _expectedCount;
    private TimeSpan _patience;

    // The calls of ShouldWait since Expect, and the time of the first.
    private int _checkCount;
    private long _started;

    /// <summary>Lets the next write wait for at most half the time of the last. A single caller never waits.</summary>
    /// <param name="count">The appends that were in flight when the flush ended.</param>
    /// <param name="lastWrite">The duration of that write and flush.</param>
    public void Expect(int count, TimeSpan lastWrite) =>
        (_expectedCount, _patience, _checkCount) = (count < 2 ? 0 : count, lastWrite / 2 < WaitMax ? lastWrite / 2 : WaitMax, 0);

    /// <summary>Returns true while appends are missing and time is left. Once false, it stays false until <see cref="Expect"/>.</summary>
    public bool ShouldWait(int queuedCount)
    {
        if (queuedCount < _expectedCount && _checkCount < ChecksMax)
        {
            _started = _checkCount++ == 0 ? time.GetTimestamp() : _started;
            if (time.GetElapsedTime(_started) < _patience)
            {
                return true;
            }
        }
        _expectedCount = 0;
        return false;
    }
}
