namespace StreamCoord.Log.Storage;

/// <summary>
/// Delays a write until the callers of the last flush have sent their next appends. They resume one by one, so the first would otherwise
/// get a flush to itself, and the rest would wait for the next.
/// </summary>
/// <param name="Count">The appends that were in flight when the flush ended.</param>
/// <param name="LastWrite">The duration of that write and flush.</param>
internal readonly record struct ReturningCallers(int Count, TimeSpan LastWrite)
{
    // A caller whose append just completed usually sends the next one within this time, or much later.
    private static readonly TimeSpan WaitMax = TimeSpan.FromMicroseconds(500);

    // Bounds the wait if the clock does not advance. Normally WaitMax elapses long before.
    private const int YieldsMax = 10_000;

    /// <summary>Waits until as many appends are queued, for at most half the time of the last write. A single caller never waits.</summary>
    public void Await(TimeProvider time, Func<int> countQueued)
    {
        if (Count < 2)
        {
            return;
        }
        long started = time.GetTimestamp();
        TimeSpan patience = LastWrite / 2 < WaitMax ? LastWrite / 2 : WaitMax;
        for (int i = 0; i < YieldsMax && countQueued() < Count && time.GetElapsedTime(started) < patience; i++)
        {
            Thread.Yield();
        }
    }
}
