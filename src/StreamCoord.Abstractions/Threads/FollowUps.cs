namespace StreamCoord.Threads;

/// <summary>
/// Runs work that cannot run where it arises, because its thread holds a lock or is about to cause more of the same. A thread that is
/// collecting runs it afterwards, which saves waking a pool thread (ADR 0036). The work must not block. Thread-safe.
/// </summary>
internal static class FollowUps
{
    /// <summary>Encrypting and sending this much takes about half a millisecond.</summary>
    private const int SentBytesMax = 512 * 1024;

    // What the work of this thread's outermost scope has sent.
    [ThreadStatic]
    private static long _sentBytes;

    [ThreadStatic]
    private static Queue<IThreadPoolWorkItem>? _collected;

    // True from the outermost Collect until its work has run.
    [ThreadStatic]
    private static bool _isCollecting;

    /// <summary>Runs work at the end of this thread's scope or, without one, on the thread pool.</summary>
    public static void Add(IThreadPoolWorkItem work)
    {
        if (_isCollecting)
        {
            (_collected ??= new()).Enqueue(work);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);
        }
    }

    /// <summary>Collects work until the outermost scope ends, and then runs it in order, with the work that it adds.</summary>
    public static Scope Collect()
    {
        var scope = new Scope(isOutermost: !_isCollecting);
        _isCollecting = true;
        return scope;
    }

    /// <summary>Resumes after the work that this thread has collected so far, or at once if it is not collecting.</summary>
    public static Task AfterOthersAsync()
    {
        if (!_isCollecting)
        {
            return Task.CompletedTask;
        }
        var turn = new Turn();
        Add(turn);
        return turn.Task;
    }

    /// <summary>False if a collecting thread should leave this send to the pool, because writes or pushes are waiting for it.</summary>
    public static bool MaySend(long sizeBytes) => !_isCollecting || (_sentBytes += sizeBytes) <= SentBytesMax;

    private static void RunCollected()
    {
        try
        {
            while (_collected is { Count: > 0 } collected)
            {
                collected.Dequeue().Execute();
            }
        }
        finally
        {
            (_isCollecting, _sentBytes) = (false, 0);
            // Left by an exception.
            while (_collected is { Count: > 0 } left)
            {
                Add(left.Dequeue());
            }
        }
    }

    private sealed class Turn : TaskCompletionSource, IThreadPoolWorkItem
    {
        public void Execute() => SetResult();
    }

    /// <summary>Ends <see cref="Collect"/>.</summary>
    internal readonly ref struct Scope(bool isOutermost) : IDisposable
    {
        public void Dispose()
        {
            if (isOutermost)
            {
                RunCollected();
            }
        }
    }
}
