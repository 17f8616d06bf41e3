using StreamCoord.Log.Epochs;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Partitions;

namespace StreamCoord.Log;

/// <summary>The log offsets published to readers and replicas. They remain available during writes and while the log is closed.</summary>
/// <remarks>
/// Thread-safe: the writer publishes offsets, and any thread may set the commit limit. The lock is never held during disk I/O. Invariants:
/// <see cref="Start"/> &lt;= <see cref="HighWatermark"/> &lt;= <see cref="End"/>, <see cref="Flushed"/> &lt;= <see cref="End"/> and
/// <see cref="LastStable"/> &lt;= <see cref="HighWatermark"/>.
/// </remarks>
internal sealed class LogPositions
{
    /// <summary>The value of <see cref="CommitLimit"/> that means no limit.</summary>
    public static readonly Offset NoLimit = new(long.MaxValue);

    private readonly HighWatermarkWaiters _waiters = new();

    // Guards all fields below. The long fields are also read atomically without it, so two such reads are not a consistent snapshot.
    private readonly Lock _gate = new();

    // The transactions that bound the last stable offset. Null until the first Show; replaced when the log is reopened.
    private OpenTransactions? _undecided;

    // The published leader epoch history. Copy-on-write.
    private EpochStart[] _epochs = [];

    // The local bound on the high watermark: the flushed offset if the topic waits for flushes, otherwise the log end offset.
    private Offset _visible;

    // The recovered end offset if the log was not known to be fully committed, otherwise None. The last stable offset stays at the log
    // start until the high watermark reaches it.
    private Offset _uncertainEnd = Offset.None;

    // The first local offset, and the first readable one, which is not above it.
    private long _start;
    private long _readableStart;

    // Follows min(_visible, _commitLimit), but is at least _start. Only truncation lowers it.
    private long _highWatermark;

    // The last stable offset; at most _highWatermark.
    private long _lastStable;

    // The flushed offset; at most _end.
    private long _flushed;

    // The log end offset.
    private long _end;

    // The value of CleanedTo.
    private long _cleanedTo;

    // The external bound on the high watermark, or NoLimit. Lowering it does not lower the high watermark.
    private long _commitLimit = NoLimit.Value;

    /// <summary>The first offset that may be read.</summary>
    public Offset ReadableStart => new(Interlocked.Read(ref _readableStart));

    /// <summary>The first offset that is read from this disk.</summary>
    public Offset Start => new(Interlocked.Read(ref _start));

    /// <summary>The high watermark: consumers read only below it.</summary>
    public Offset HighWatermark => new(Interlocked.Read(ref _highWatermark));

    /// <summary>
    /// The high watermark, once <see cref="Signal"/> has reported it. A fetch that follows an acknowledgment then finds the records.
    /// </summary>
    public Offset SignaledHighWatermark
    {
        get
        {
            lock (_gate)
            {
                return HighWatermark;
            }
        }
    }

    /// <summary>Raised under the lock when the readable start, the last stable offset or the high watermark changes.</summary>
    public PartitionSignal Signal { get; } = new();

    /// <summary>The last stable offset: no transaction below it is open.</summary>
    public Offset LastStable => new(Interlocked.Read(ref _lastStable));

    /// <summary>Offsets below this are durable.</summary>
    public Offset Flushed => new(Interlocked.Read(ref _flushed));

    /// <summary>The offset that the next record gets.</summary>
    public Offset End => new(Interlocked.Read(ref _end));

    /// <summary>The high watermark does not advance beyond this offset.</summary>
    public Offset CommitLimit => new(Interlocked.Read(ref _commitLimit));

    /// <summary>The log is compacted below this offset.</summary>
    public Offset CleanedTo => new(Interlocked.Read(ref _cleanedTo));

    /// <summary>The offset range of each leader epoch.</summary>
    public EpochRanges Epochs
    {
        get
        {
            lock (_gate)
            {
                return new EpochRanges(_epochs, Start, End);
            }
        }
    }

    /// <summary>The exclusive end offset for readers at the given isolation level.</summary>
    public Offset ReadableEnd(IsolationLevel isolation) => isolation == IsolationLevel.ReadCommitted ? LastStable : HighWatermark;

    /// <summary>Returns the high watermark, and the transactions that are not decided below it.</summary>
    public (Offset HighWatermark, UndecidedTransaction[] Undecided) ReadCommitted()
    {
        lock (_gate)
        {
            return (HighWatermark, _undecided?.List() ?? []);
        }
    }

    /// <summary>Completes when the high watermark or the last stable offset next advances.</summary>
    public Task WaitAsync(CancellationToken cancellationToken) => _waiters.WaitAsync(cancellationToken);

    /// <summary>Wakes all waiters so that they check their condition again.</summary>
    public void Wake()
    {
        _waiters.Wake();
        WokenFetches.Add(Signal.Raise());
    }

    /// <summary>
    /// Initializes the high watermark when the log is first opened. Without a commit limit, all records are committed. With a limit below
    /// the log end, the last stable offset stays at the log start until all recovered records are committed, because recovery does not read
    /// markers below the snapshot.
    /// </summary>
    public void Recovered(OpenLog log)
    {
        lock (_gate)
        {
            Offset committed = Offset.Max(log.StartOffset, Offset.Min(log.EndOffset, CommitLimit));
            Interlocked.Exchange(ref _highWatermark, committed.Value);
            _uncertainEnd = committed < log.EndOffset ? log.EndOffset : Offset.None;
            WokenFetches.Add(Signal.Raise());
        }
    }

    /// <summary>Lowers the offsets for a truncation. Returns whether the end offset or flushed offset changed.</summary>
    public bool LowerTo(Offset end)
    {
        lock (_gate)
        {
            bool isMoved = end < End || end < Flushed;
            _visible = Offset.Min(_visible, end);
            _uncertainEnd = Offset.Min(_uncertainEnd, end);
            _epochs = [.. _epochs.Where(entry => entry.StartOffset < end)];
            Interlocked.Exchange(ref _lastStable, Math.Min(_lastStable, end.Value));
            Interlocked.Exchange(ref _highWatermark, Math.Min(_highWatermark, end.Value));
            Interlocked.Exchange(ref _flushed, Math.Min(_flushed, end.Value));
            Interlocked.Exchange(ref _end, Math.Min(_end, end.Value));
            WokenFetches.Add(Signal.Raise());
            return isMoved;
        }
    }

    /// <summary>Publishes the log's current offsets.</summary>
    /// <param name="log">The log.</param>
    /// <param name="isFlushedOnly">Whether readers see only flushed records.</param>
    /// <returns>Whether the end offset or flushed offset changed.</returns>
    public bool Show(OpenLog log, bool isFlushedOnly)
    {
        bool isMoved;
        bool isRaised;
        lock (_gate)
        {
            isMoved = log.EndOffset != End || log.FlushedOffset != Flushed;
            bool isStartMoved = log.ReadableStart != ReadableStart;
            Interlocked.Exchange(ref _readableStart, log.ReadableStart.Value);
            Interlocked.Exchange(ref _start, log.StartOffset.Value);
            Interlocked.Exchange(ref _end, log.EndOffset.Value);
            Interlocked.Exchange(ref _flushed, log.FlushedOffset.Value);
            Interlocked.Exchange(ref _cleanedTo, log.CleanedTo.Value);
            _epochs = log.Epochs.Snapshot;
            _visible = isFlushedOnly ? log.FlushedOffset : log.EndOffset;
            if (_undecided != log.Producers.Undecided)
            {
                log.Producers.Undecided.Inherit(_undecided, log.EndOffset);
                _undecided = log.Producers.Undecided;
            }
            isRaised = Advance(isStartMoved);
        }
        if (isRaised)
        {
            _waiters.Wake();
        }
        return isMoved;
    }

    /// <summary>Sets the commit limit and advances the high watermark if possible.</summary>
    public void LimitTo(Offset commitLimit)
    {
        bool isRaised;
        lock (_gate)
        {
            Interlocked.Exchange(ref _commitLimit, commitLimit.Value);
            isRaised = Advance(isStartMoved: false);
        }
        if (isRaised)
        {
            _waiters.Wake();
        }
    }

    // Returns true if more records became readable. Offsets below the log start count as committed, regardless of the commit limit.
    private bool Advance(bool isStartMoved)
    {
        if (_undecided is null)
        {
            return false;
        }
        Offset committed = Offset.Max(Start, Offset.Min(_visible, CommitLimit));
        bool isRaised = committed > HighWatermark;
        if (isRaised)
        {
            Interlocked.Exchange(ref _highWatermark, committed.Value);
        }
        Offset stable = FindStable();
        isRaised |= stable > LastStable;
        if (Interlocked.Exchange(ref _lastStable, stable.Value) != stable.Value || isRaised || isStartMoved)
        {
            WokenFetches.Add(Signal.Raise());
        }
        return isRaised;
    }

    private Offset FindStable()
    {
        Offset committed = HighWatermark;
        Offset begin = Offset.Min(ReadableStart, committed);
        _undecided!.ForgetBelow(committed);
        return committed < _uncertainEnd ? begin : Offset.Max(Offset.Min(committed, _undecided.First ?? committed), begin);
    }
}
