namespace StreamCoord.Threads;

/// <summary>Blocking work for which a thread is borrowed.</summary>
internal interface IBorrower
{
    /// <summary>True while the work would wait for requests that are about to arrive. It becomes false within a short time.</summary>
    bool ExpectsMore();

    /// <summary>Runs the work on the borrowed thread.</summary>
    void RunHere();
}

/// <summary>
/// Lends a group of threads for blocking work, which saves waking another thread (ADR 0028). A thread offers itself while it handles an
/// event, and runs the work afterwards. Thread-safe.
/// </summary>
/// <param name="borrowedMax">How many threads of the group may be borrowed at once. The rest stay free even if the work hangs.</param>
internal sealed class SpareThreads(int borrowedMax)
{
    // The group of this thread, from Offer until the thread is borrowed or calls RunBorrowed.
    [ThreadStatic]
    private static SpareThreads? _offering;

    // The work for which this thread is borrowed.
    [ThreadStatic]
    private static IBorrower? _work;

    // The threads of this group that have work. Updated atomically.
    private int _borrowed;

    /// <summary>True if <see cref="TryBorrow"/> may succeed on this thread.</summary>
    public static bool IsOffered => _offering is not null;

    /// <summary>True if this thread will write to the disk after its current event.</summary>
    public static bool IsBorrowed => _work is not null;

    /// <summary>True while this thread should keep reading, because the work for which it is borrowed expects more requests.</summary>
    public static bool ExpectsMore() => _work?.ExpectsMore() == true;

    /// <summary>Schedules work on the calling thread, after its current event. Returns false if the thread is not available.</summary>
    public static bool TryBorrow(IBorrower work)
    {
        (SpareThreads? group, _offering) = (_offering, null);
        if (group?.TryReserve() != true)
        {
            return false;
        }
        _work = work;
        return true;
    }

    /// <summary>Makes the calling thread available for one piece of work. It must then call <see cref="RunBorrowed"/>.</summary>
    public void Offer() => _offering = this;

    /// <summary>Withdraws the calling thread's offer, and runs the work for which it was borrowed, if any.</summary>
    public void RunBorrowed()
    {
        (IBorrower? work, _work, _offering) = (_work, null, null);
        if (work is not null)
        {
            work.RunHere();
            Interlocked.Decrement(ref _borrowed);
        }
    }

    private bool TryReserve()
    {
        if (Interlocked.Increment(ref _borrowed) <= borrowedMax)
        {
            return true;
        }
        Interlocked.Decrement(ref _borrowed);
        return false;
    }
}
