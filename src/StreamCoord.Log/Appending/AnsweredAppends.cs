using StreamCoord.Threads;

namespace StreamCoord.Log.Appending;

/// <summary>
/// The appends that a thread answered while it held locks, and the fetches that they woke. A disk thread can resume their callers
/// afterwards, which saves waking a pool thread. Not thread-safe.
/// </summary>
internal sealed class AnsweredAppends : IThreadPoolWorkItem
{
    // The instance that collects for this thread, between Collect and the end of its scope.
    [ThreadStatic]
    private static AnsweredAppends? _collecting;

    private readonly List<IThreadPoolWorkItem> _appends = [];

    /// <summary>Collects an answered append if this thread is collecting. Otherwise, a pool thread resumes its caller.</summary>
    public static void Add(IThreadPoolWorkItem append)
    {
        if (_collecting is { } answered)
        {
            answered._appends.Add(append);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(append, preferLocal: false);
        }
    }

    /// <summary>Answers several appends. One thread resumes their callers: this one if it is collecting, or as a follow-up.</summary>
    public static void Together<T>(Action<T> answer, T argument)
    {
        if (_collecting is not null)
        {
            answer(argument);
            return;
        }
        var answered = new AnsweredAppends();
        using (answered.Collect())
        {
            answer(argument);
        }
        FollowUps.Add(answered);
    }

    /// <summary>Passes what this thread has collected to the pool. Call it before a wait that those callers do not need.</summary>
    public static void HandOver() => _collecting?.ResumeOnPool();

    /// <summary>Collects the appends that this thread answers until the scope is disposed. The caller must then resume them.</summary>
    public Scope Collect()
    {
        Invariant.Holds(_collecting is null);
        _collecting = this;
        return default;
    }

    /// <summary>Resumes the callers on this thread, which must not hold a lock.</summary>
    public void ResumeHere()
    {
        if (_appends.Count > 0)
        {
            OrderedLock.AssertNoneIsHeld();
        }
        // Last first: a connection waits for its oldest append, then finds all its responses ready and sends them together.
        for (int i = _appends.Count - 1; i >= 0; i--)
        {
            _appends[i].Execute();
        }
    }

    /// <summary>Resumes the callers on one pool thread.</summary>
    public void ResumeOnPool()
    {
        if (_appends.Count > 0)
        {
            var moved = new AnsweredAppends();
            moved._appends.AddRange(_appends);
            _appends.Clear();
            ThreadPool.UnsafeQueueUserWorkItem(moved, preferLocal: false);
        }
    }

    void IThreadPoolWorkItem.Execute() => ResumeHere();

    /// <summary>Ends <see cref="Collect"/>.</summary>
    internal readonly ref struct Scope : IDisposable
    {
        public void Dispose() => _collecting = null;
    }
}
