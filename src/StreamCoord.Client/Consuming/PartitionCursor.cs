using System.Threading.Channels;
using StreamCoord.Groups;

namespace StreamCoord.Client.Consuming;

/// <summary>
/// A consumer's position and prefetch queue for one partition. A seek creates a new cursor, so data fetched before the seek is never
/// returned after it. Safe for concurrent use; one fetch loop fills it and one reader drains it.
/// </summary>
/// <remarks>
/// Invariant: Processed &lt;= Next. Each queued fetch has one token in the ready channel, unless the token is deferred because the
/// partition is paused.
/// </remarks>
internal sealed class PartitionCursor(TopicPartition partition, Offset start, PrefetchGate held, ChannelWriter<PartitionCursor> ready)
    : IDisposable
{
    /// <summary>The maximum number of buffered fetches, so that one partition cannot use all prefetch memory.</summary>
    private const int ReadyMax = 2;

    // Guards _fetched, _resumed, _owed and _topicId, and writes to _isPaused and _isStopped.
    private readonly Lock _gate = new();

    // Fetches waiting for the reader, oldest first. Empty once the cursor is stopped.
    private readonly LinkedList<Prefetched> _fetched = [];
    private readonly CancellationTokenSource _stop = new();
#pragma warning disable CA2213 // A handler may still use the token. It has no timer or handle.
    private readonly CancellationTokenSource _givenUp = new();
#pragma warning restore CA2213

    // Free fetch slots. A slot is held from before the fetch until the reader has finished its data.
    private readonly SemaphoreSlim _places = new(ReadyMax, ReadyMax);

    // Non-null while paused. The fetch loop waits on it.
    private TaskCompletionSource? _resumed;

    // The number of ready tokens deferred until Resume.
    private int _owed;

    // The topic that the position is in; null until the reader has taken a fetch.
    private TopicId? _topicId;

    // The four offsets are accessed with Volatile, without the lock.
    private long _next = start.Value;
    private long _processed = start.Value;
    private long _committed = Offset.None.Value;
    private long _highWatermark = Offset.None.Value;
    private bool _isPaused;
    private bool _isStopped;

    /// <summary>The partition.</summary>
    public TopicPartition Partition => partition;

    /// <summary>The start offset; <see cref="Offset.None"/> to apply the reset policy.</summary>
    public Offset Start => start;

    /// <summary>The leader epoch that was committed with <see cref="Start"/>, if any.</summary>
    public LeaderEpoch StartEpoch { get; init; } = LeaderEpoch.Unknown;

    /// <summary>Cancelled when the cursor is disposed.</summary>
    public CancellationToken Stopped => _stop.Token;

    /// <summary>Cancelled when the consumer no longer waits for its reader, and another member may get the partition.</summary>
    public CancellationToken GivenUp => _givenUp.Token;

    /// <summary>The offset of the next record to return, or <see cref="Offset.None"/>.</summary>
    public Offset Next
    {
        get => new(Volatile.Read(ref _next));
        set => Volatile.Write(ref _next, value.Value);
    }

    /// <summary>The offset after the last processed record. Auto-commit commits this offset.</summary>
    public Offset Processed
    {
        get => new(Volatile.Read(ref _processed));
        set => Volatile.Write(ref _processed, value.Value);
    }

    /// <summary>The last offset known to be committed, or <see cref="Offset.None"/>.</summary>
    public Offset Committed
    {
        get => new(Volatile.Read(ref _committed));
        set => Volatile.Write(ref _committed, value.Value);
    }

    /// <summary>The partition's end offset as of the last fetch.</summary>
    public Offset HighWatermark
    {
        get => new(Volatile.Read(ref _highWatermark));
        set => Volatile.Write(ref _highWatermark, value.Value);
    }

    /// <summary>The leader epoch of the last returned record.</summary>
    public LeaderEpoch Epoch { get; set; } = LeaderEpoch.Unknown;

    /// <summary>Whether the partition is paused.</summary>
    public bool IsPaused => Volatile.Read(ref _isPaused);

    /// <summary>Whether records may be returned to the reader.</summary>
    public bool MayGive => !Volatile.Read(ref _isPaused) && !Volatile.Read(ref _isStopped);

    /// <summary>Returns <see cref="Processed"/> or <see cref="Next"/>, together with the topic that it belongs to.</summary>
    public OffsetToCommit ToCommit(bool onlyProcessed)
    {
        lock (_gate)
        {
            return new(partition, onlyProcessed ? Processed : Next, Epoch, null) { TopicId = _topicId };
        }
    }

    /// <summary>Sets the initial position chosen by the reset policy.</summary>
    public void Begin(Offset at)
    {
        if (Next == Offset.None)
        {
            (Processed, Next) = (at, at);
        }
    }

    /// <summary>Acquires a fetch slot and waits until fetching is allowed.</summary>
    public async ValueTask TakePlaceAsync()
    {
        await _places.WaitAsync(Stopped).ConfigureAwait(false);
        while (ResumedTask() is { } resumed)
        {
            await resumed.WaitAsync(Stopped).ConfigureAwait(false);
        }
        await held.WaitAsync(Stopped).ConfigureAwait(false);
    }

    /// <summary>Releases the slot of a fetch that returned no data.</summary>
    public void ReturnPlace() => _places.Release();

    /// <summary>Queues a completed fetch, which keeps its slot.</summary>
    public void Add(Prefetched fetched)
    {
        lock (_gate)
        {
            if (_isStopped)
            {
                fetched.Release();
                return;
            }
            held.Add(fetched.SizeBytes);
            _fetched.AddLast(fetched);
            AnnounceLocked();
        }
    }

    /// <summary>Dequeues one fetch for one ready token. Returns null if the cursor is paused or empty.</summary>
    public Prefetched? TryTake()
    {
        lock (_gate)
        {
            if (_isPaused)
            {
                _owed++;
                return null;
            }
            if (_fetched.First is not { } first)
            {
                return null;
            }
            _fetched.RemoveFirst();
            if (first.Value.TopicId is { } read && read != (_topicId ??= read))
            {
                (_topicId, Committed) = (read, Offset.None);
            }
            if (first.Value.ResetTo == Offset.None)
            {
                return first.Value;
            }
            (Processed, Next, Epoch) = (first.Value.ResetTo, first.Value.ResetTo, LeaderEpoch.Unknown);
            return first.Value with { ResetTo = Offset.None };
        }
    }

    /// <summary>Releases a fetch that was fully read or is no longer needed.</summary>
    public void Finish(Prefetched taken)
    {
        held.Remove(taken.SizeBytes);
        taken.Release();
        _places.Release();
    }

    /// <summary>Returns a partly read fetch to the front of the queue.</summary>
    public void PutBack(Prefetched taken)
    {
        lock (_gate)
        {
            if (!_isStopped)
            {
                _fetched.AddFirst(taken);
                AnnounceLocked();
                return;
            }
        }
        Finish(taken);
    }

    /// <summary>Stops returning records until the cursor is resumed.</summary>
    public void Pause()
    {
        lock (_gate)
        {
            _isPaused = true;
            _resumed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Resumes returning records.</summary>
    public void Resume()
    {
        lock (_gate)
        {
            _isPaused = false;
            for (; _owed > 0; _owed--)
            {
                ready.TryWrite(this);
            }
            _resumed?.SetResult();
            _resumed = null;
        }
    }

    /// <summary>Cancels <see cref="GivenUp"/>. Its callbacks run on another thread.</summary>
    public void GiveUp() => _givenUp.CancelAsync().Ignore();

    /// <summary>Stops the cursor and discards its queued fetches.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_isStopped)
            {
                return;
            }
            Volatile.Write(ref _isStopped, true);
            foreach (Prefetched fetched in _fetched)
            {
                held.Remove(fetched.SizeBytes);
                fetched.Release();
            }
            _fetched.Clear();
        }
        _stop.Cancel();
    }

    private void AnnounceLocked()
    {
        if (_isPaused)
        {
            _owed++;
        }
        else
        {
            ready.TryWrite(this);
        }
    }

    private Task? ResumedTask()
    {
        lock (_gate)
        {
            return _resumed?.Task;
        }
    }
}
