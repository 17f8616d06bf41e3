namespace StreamCoord.Log.Scheduling;

/// <summary>
/// Lets small bulk flushes end their steps together. Each flush of a growing file commits the file system's journal, which takes bandwidth,
/// and flushes that begin at the same time share one commit. Thread-safe; blocks.
/// </summary>
/// <param name="waitMax">How long a flush waits for the others.</param>
internal sealed class FlushGroup(TimeSpan waitMax)
{
    /// <summary>After a larger flush, a commit costs little in comparison.</summary>
    public const int FlushBytesMax = 512 * 1024;

    // Guards the count. A monitor rather than a Lock, because callers wait on it.
    private readonly object _gate = new();
    private int _steppingCount;

    /// <summary>Call it before the first step of a flush.</summary>
    public void Enter()
    {
        lock (_gate)
        {
            _steppingCount++;
        }
    }

    /// <summary>Waits until no flush has steps left. The first one that stops waiting takes the others with it.</summary>
    public void Leave()
    {
        lock (_gate)
        {
#pragma warning disable RS0030 // Runs on a disk thread.
            if (--_steppingCount == 0 || !Monitor.Wait(_gate, waitMax))
#pragma warning restore RS0030
            {
                Monitor.PulseAll(_gate);
            }
        }
    }
}
