namespace StreamCoord.Sockets;

/// <summary>
/// Keeps some of the <see cref="NetworkThreads"/> away from the sockets until all others are held up. Each event wakes a waiting thread,
/// and more threads than cores would only interrupt each other. Thread-safe, and lives as long as they do.
/// </summary>
/// <param name="workingMin">How many threads always take events.</param>
#pragma warning disable CA1001 // Its threads use the event until the process ends.
internal sealed class Standby(int workingMin)
#pragma warning restore CA1001
{
    /// <summary>If no thread has come back for so long, another one joins.</summary>
    private const int PatienceMs = 4;

    // Held by the one thread on standby that watches the working ones.
    private readonly Lock _watching = new();
    private readonly AutoResetEvent _allBusy = new(initialState: false);

    // All updated atomically.
    private int _workingCount;
    private int _waitingCount;
    private int _eventCount;

    /// <summary>Blocks until the calling thread is needed.</summary>
    public void AwaitNeed()
    {
        lock (_watching)
        {
            while (Volatile.Read(ref _workingCount) >= workingMin && !AreAllHeldUp()) { }
            Interlocked.Increment(ref _workingCount);
        }
    }

    public void BeginWait() => Interlocked.Increment(ref _waitingCount);

    public void EndWait()
    {
        Interlocked.Increment(ref _eventCount);
        if (Interlocked.Decrement(ref _waitingCount) == 0)
        {
            _allBusy.Set();
        }
    }

    /// <summary>Returns true if the calling thread is no longer needed. It must then call <see cref="AwaitNeed"/>.</summary>
    public bool TryRetire() =>
        Volatile.Read(ref _workingCount) is var count
        && count > workingMin
        && Volatile.Read(ref _waitingCount) > 0
        && Interlocked.CompareExchange(ref _workingCount, count - 1, count) == count;

    private bool AreAllHeldUp()
    {
        if (Volatile.Read(ref _waitingCount) > 0)
        {
            _allBusy.WaitOne();
        }
        int before = Volatile.Read(ref _eventCount);
#pragma warning disable RS0030 // This thread has nothing else to do.
        Thread.Sleep(PatienceMs);
#pragma warning restore RS0030
        return Volatile.Read(ref _waitingCount) == 0 && Volatile.Read(ref _eventCount) == before;
    }
}
