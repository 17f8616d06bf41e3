using StreamCoord.Log.Scheduling;
using StreamCoord.Threads;

namespace StreamCoord.Log.Storage;

/// <summary>
/// A small write and its flush. Either <see cref="IIoWork.Run"/> does everything, or <see cref="Write"/>, <see cref="Flush"/> and
/// <see cref="Complete"/> run in this order, possibly on different threads. No lock is held in between.
/// </summary>
internal interface IRoundWork : IIoWork
{
    /// <summary>True if a round must not wait for more appends before it writes this.</summary>
    bool IsUrgent { get; }

    /// <summary>The size of the last <see cref="Write"/>.</summary>
    long WrittenBytes { get; }

    /// <summary>Writes without flushing. Returns true if <see cref="Flush"/> will only wait for the shared flush.</summary>
    bool Write();

    /// <summary>Makes the write durable.</summary>
    void Flush();

    /// <summary>Reports the result.</summary>
    void Complete();
}

/// <summary>
/// Lets one thread write to many logs and then wait once for the flush that they share (ADR 0029). With a thread for each log, the first
/// would start a flush of its own, and each would cost two thread switches. Thread-safe.
/// </summary>
/// <remarks>
/// One round at a time takes work, unless it is stalled. The next can start on another thread while it waits for its flush. A network
/// thread that starts a round runs it itself, once it has read the requests that have arrived (ADR 0028).
/// </remarks>
internal sealed class WriteRounds(IoThreads threads, TimeProvider time) : IIoWork
{
    /// <summary>Bounds how long the first write of a round waits for the others.</summary>
    public const int WritesMax = 64;

    /// <summary>A round takes no more work after this many bytes, so that they fit in one shared flush.</summary>
    public const int BytesMax = 512 * 1024;

    /// <summary>Larger writes to replicated logs are faster on threads of their own, where none delays the push of another.</summary>
    public const int ReplicatedWriteBytesMax = 8 * 1024;

    /// <summary>A round is stalled if one write takes longer, for example because its log rolls. New work then starts another.</summary>
    public static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(2);

    // The work that no round has taken. Its monitor guards the queue and all fields.
    private readonly WorkQueue _waiting = new(threadCount: 1);

    // How much of it is urgent.
    private int _urgentCount;

    // True while a round is posted, deferred or takes work. Always true if _waiting is not empty.
    private bool _isTaking;

    // When a round last took work; null once it stops taking, or another is started in its place.
    private long? _tookAt;

    // The last round that was left to the thread that posted its first work, or null.
    private IoThreadPool.DeferredWork? _deferred;

    // The appends noted since the last round began to take work.
    private int _arrivedCount;

    // What the next round waits for.
    private readonly ReturningCallers _returning = new(time);

    public DiskClaim Claim => DiskClaim.Shared;

    /// <summary>Counts a producer's append that is queued for a round. Call it before <see cref="TryPost"/> starts the round.</summary>
    public void NoteAppend()
    {
        lock (_waiting)
        {
            _arrivedCount++;
            EndDeferralIfDue();
        }
    }

    /// <summary>Adds work to the next round; false once the threads are stopped.</summary>
    public bool TryPost(IRoundWork work)
    {
        lock (_waiting)
        {
            if (_tookAt is { } tookAt && time.GetElapsedTime(tookAt) > StallTime && threads.TryPost(this))
            {
                _tookAt = null;
            }
            _isTaking = _isTaking || (_deferred = threads.TryDefer(this)) is not null || threads.TryPost(this);
            if (_isTaking)
            {
                _waiting.Add(work, ClaimOf(work), time.GetElapsedTime(0));
                _urgentCount += work.IsUrgent ? 1 : 0;
                EndDeferralIfDue();
            }
            return _isTaking;
        }
    }

    /// <summary>A full or urgent round does not wait.</summary>
    public bool ExpectsMore()
    {
        lock (_waiting)
        {
            return _returning.ShouldWait(_arrivedCount) && _waiting.Count < WritesMax && _urgentCount == 0;
        }
    }

    /// <summary>Runs a round.</summary>
    public void Run()
    {
        int appendCount = AwaitAppends();
        long started = time.GetTimestamp();
        List<IRoundWork> written = WriteAll();
        using FollowUps.Scope scope = FollowUps.Collect();
        foreach (IRoundWork work in written)
        {
            using DiskWork.Scope kind = DiskWork.As(ClaimOf(work).Class);
            work.Flush();
        }
        lock (_waiting)
        {
            _returning.Expect(appendCount == 0 ? 0 : appendCount + _arrivedCount, time.GetElapsedTime(started));
        }
        written.ForEach(work => work.Complete());
    }

    // The rest of its round waits for it, so it is never bulk work.
    private static DiskClaim ClaimOf(IRoundWork work) => work.Claim.Class == DiskClass.Control ? DiskClaim.Control : DiskClaim.Live;

    // The pushes for all these writes leave together, and before the flush.
    private List<IRoundWork> WriteAll()
    {
        using FollowUps.Scope scope = FollowUps.Collect();
        List<IRoundWork> written = [];
        long writtenBytes = 0;
        while (Take(isFull: written.Count >= WritesMax || writtenBytes >= BytesMax) is { } work)
        {
            using DiskWork.Scope kind = DiskWork.As(ClaimOf(work).Class);
            // A log that needs a flush of its own must not delay the others.
            if (work.Write() || !threads.TryPost(new OwnFlush(work)))
            {
                written.Add(work);
                writtenBytes += work.WrittenBytes;
            }
        }
        return written;
    }

    // Requires the lock. Work from another thread must not wait for the deferring one, which may be busy with other requests.
    private void EndDeferralIfDue()
    {
        if (_deferred is { } deferred && (!deferred.IsForThisThread || _waiting.Count >= WritesMax))
        {
            _deferred = null;
            deferred.PostNow();
        }
    }

    // Returns the number of appends in this round. It is an estimate, because some may belong to a log that the last round still has.
    private int AwaitAppends()
    {
        while (ExpectsMore())
        {
            threads.Yield();
        }
        lock (_waiting)
        {
            (int count, _arrivedCount) = (_arrivedCount, 0);
            return count;
        }
    }

    private IRoundWork? Take(bool isFull)
    {
        lock (_waiting)
        {
            _isTaking = _waiting.Count > 0;
            // While the threads stop, this round takes all that is left.
            bool takes = _isTaking && !(isFull && threads.TryPost(this));
            _tookAt = takes ? time.GetTimestamp() : null;
            if (!takes || _waiting.TryTake() is not { Work: IRoundWork work } taken)
            {
                return null;
            }
            threads.Started?.Invoke(taken.Class, time.GetElapsedTime(0, _tookAt!.Value) - taken.QueuedAt);
            _urgentCount -= work.IsUrgent ? 1 : 0;
            return work;
        }
    }

    private sealed class OwnFlush(IRoundWork work) : IIoWork
    {
        public DiskClaim Claim => work.Claim;

        public void Run()
        {
            work.Flush();
            work.Complete();
        }
    }
}
