using System.Globalization;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Scheduling;

/// <summary>
/// Keeps the queue of a silo's disk short (ADR 0067). Bulk work reaches the device in steps, which take turns and wait for room in a
/// window. Other work never waits here, and so finds at most that window ahead of it. Thread-safe.
/// </summary>
/// <remarks>It only delays requests. No guarantee of durability depends on it.</remarks>
public sealed class DiskScheduler
{
    /// <summary>A larger push, or write to a slow disk, is bulk work. It takes a millisecond of a cloud volume's time.</summary>
    public const int LiveBytesMax = BulkWindow.UnitBytes;

    /// <summary>Live work flushes up to this much at once, which is a full block of the write-ahead log.</summary>
    internal const int LiveFlushBytesMax = 1024 * 1024;

    internal const long UnflushedBytesMin = 32 * 1024 * 1024;

    /// <summary>A step that hangs must not stop the others: a write has to reach the disk to be noticed as stalled.</summary>
    private const int PatienceMs = 250;

    /// <summary>A faster step has not reached the device, for example because the kernel had already written its pages.</summary>
    private static readonly TimeSpan DeviceTimeMin = TimeSpan.FromMicroseconds(40);

    private static readonly TimeSpan HealthyLatencyMax = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ProblemAfter = TimeSpan.FromMinutes(1);

    [ThreadStatic]
    private static Waiter? _ownWaiter;

    private readonly TimeProvider _time;
    private readonly long _started;
    private readonly DiskUsers _users = new();
    private readonly FlushGroup _flushGroup = new(waitMax: TimeSpan.FromMilliseconds(20));

    // Guards the next six fields. Never held during disk I/O.
    private readonly Lock _gate = new();
    private readonly BulkWindow _window = new();
    private readonly DiskCapacity _capacity = new(TimeSpan.Zero);
    private readonly Queue<Waiter> _waiting = [];

    // The size of the running steps, and how many of them got less than they wanted.
    private long _runningBytes;
    private int _shortCount;

    // What the faster of the recent flushes have taken.
    private TimeSpan _flushLatency;

    // The bytes appended since the capacity last learned of them, and those of the large unflushed ranges. Interlocked.
    private long _appendedBytes;
    private long _unflushedBytes;

    // Written under _gate.
    private volatile bool _isSaturated;

    internal DiskScheduler(TimeProvider time) => (_time, _started) = (time, time.GetTimestamp());

    /// <summary>True if bulk work waits for its turn, although the device answers each request promptly.</summary>
    public bool IsMerelyBusy
    {
        get
        {
            lock (_gate)
            {
                Advance();
                return _isSaturated && _window.BaseLatency < HealthyLatencyMax && _flushLatency < HealthyLatencyMax;
            }
        }
    }

    /// <summary>Names the limit and its heaviest user, once the disk has been saturated for a minute; otherwise null.</summary>
    public string? Problem
    {
        get
        {
            lock (_gate)
            {
                Advance();
                if (_capacity.SaturatedFor < ProblemAfter)
                {
                    return null;
                }
            }
            string cause =
                _users.FindHeaviest(Now) is var (name, rate) && rate >= _capacity.BytesPerSecond / 200.0
                    ? $"Its heaviest load is the {name}, with {Format(rate)}."
                    : "No client has a large share of that.";
            return $"The disk has been at its limit of about {Format(_capacity.BytesPerSecond)} for over a minute. {cause} "
                + "If this lasts, raise the volume's throughput, add silos or set a quota.";
        }
    }

    /// <summary>The threads on which files are read ahead, if any.</summary>
    internal IoThreads? Loaders { get; init; }

    internal TimeSpan Now => _time.GetElapsedTime(_started);

    /// <summary>The bytes that were flushed, or read from the device.</summary>
    internal ClassTotals Moved { get; } = new();

    /// <summary>The ticks for which work has waited for a thread or a step.</summary>
    internal ClassTotals Waited { get; } = new();

    /// <summary>The work items that have run.</summary>
    internal ClassTotals Started { get; } = new();

    /// <summary>Null unless bandwidth is short.</summary>
    internal FlushGroup? FlushGroup => _capacity.IsShortOfBandwidth ? _flushGroup : null;

    /// <summary>Null unless the disk has recently been at its limit.</summary>
    internal long? BytesPerSecond => _capacity.IsMeasured ? _capacity.BytesPerSecond : null;

    /// <inheritdoc cref="DiskCapacity.IsFast"/>
    internal bool IsFast => _capacity.IsFast;

    /// <summary>A write is no bulk work if this disk flushes it within the time that others may wait.</summary>
    internal long LiveWriteBytesMax =>
        Math.Clamp((long)(_capacity.FlushBytesPerSecond * BulkWindow.QueueTime.TotalSeconds), LiveBytesMax, LiveFlushBytesMax);

    /// <summary>For the same reason, a bulk flush of this size needs no steps.</summary>
    internal long UnsteppedBytesMax => IsFast ? (long)(_capacity.FlushBytesPerSecond * BulkWindow.FastQueueTime.TotalSeconds) : 0;

    /// <summary>True while <see cref="NoteUser"/> is worth calling.</summary>
    internal bool IsSaturated => _isSaturated;

    internal long UnflushedBytes => Interlocked.Read(ref _unflushedBytes);

    /// <summary>Half a second of the disk's time.</summary>
    internal long UnflushedBytesMax => Math.Max(UnflushedBytesMin, _capacity.BytesPerSecond / 2);

    // Requires the lock.
    private bool IsHolding => _waiting.Count > 0 || _shortCount > 0;

    /// <summary>Returns a view of the disk whose files use this scheduler.</summary>
    public ILogDisk Schedule(ILogDisk disk) => new ScheduledDisk(disk, this);

    /// <summary>True if a segment with this rate must not spend bandwidth on the write-ahead log.</summary>
    internal bool MustWriteOnce(in RecentRate rate) => _capacity.IsShortOfBandwidth && rate.At(Now) > _capacity.BytesPerSecond / 64.0;

    /// <summary>Blocks until a step may start. It may get fewer bytes, in whole units. The caller must call <see cref="End"/>.</summary>
    internal Step Begin(long wantedBytes)
    {
        Waiter waiter;
        TimeSpan asked;
        lock (_gate)
        {
            asked = Advance();
            if (_waiting.Count == 0 && HasRoomFor(wantedBytes))
            {
                return Grant(wantedBytes) with { Start = asked };
            }
            waiter = _ownWaiter ??= new Waiter();
            waiter.WantedBytes = wantedBytes;
            _waiting.Enqueue(waiter);
        }
        while (!waiter.Signal.WaitOne(PatienceMs))
        {
            lock (_gate)
            {
                if (_waiting.TryPeek(out Waiter? first) && first == waiter)
                {
                    Advance();
                    AdmitFirst();
                }
            }
        }
        TimeSpan now = Now;
        Waited.Add(DiskWork.Current, (now - asked).Ticks);
        return waiter.Step with { Start = now };
    }

    /// <summary>Ends a step, whether or not it has succeeded.</summary>
    internal void End(Step step, long movedBytes)
    {
        Moved.Add(DiskWork.Current, movedBytes);
        lock (_gate)
        {
            TimeSpan took = Advance() - step.Start;
            if (took >= DeviceTimeMin && movedBytes > 0)
            {
                _capacity.Add(movedBytes, appendedBytes: 0);
                _window.Observe(took, step.QueuedBytes, IsHolding, _capacity.IsFast);
            }
            (_runningBytes, _shortCount) = (_runningBytes - step.SizeBytes, _shortCount - (step.IsShort ? 1 : 0));
            while (_waiting.TryPeek(out Waiter? first) && HasRoomFor(first.WantedBytes))
            {
                AdmitFirst();
            }
        }
    }

    /// <summary>Counts bytes that the device has moved outside a step.</summary>
    internal void NoteMoved(long sizeBytes)
    {
        Moved.Add(DiskWork.Current, sizeBytes);
        lock (_gate)
        {
            Advance();
            _capacity.Add(sizeBytes, appendedBytes: 0);
        }
    }

    /// <summary>Counts a flush, without its steps. It may be that of a block of the write-ahead log.</summary>
    internal void NoteFlushed(long sizeBytes, TimeSpan took, bool isBlock)
    {
        lock (_gate)
        {
            NoteMoved(sizeBytes);
            _flushLatency += (took - _flushLatency) / (took < _flushLatency ? 2 : 32);
            if (isBlock)
            {
                _capacity.NoteBlock(sizeBytes, took);
            }
        }
    }

    /// <inheritdoc cref="DiskCapacity.NoteLargeFlush"/>
    internal void NoteLargeFlush(long sizeBytes, TimeSpan took)
    {
        if (took >= DeviceTimeMin)
        {
            lock (_gate)
            {
                _capacity.NoteLargeFlush(sizeBytes, took);
            }
        }
    }

    internal void NoteAppended(long sizeBytes) => Interlocked.Add(ref _appendedBytes, sizeBytes);

    internal void NoteUnflushed(long changeBytes) => Interlocked.Add(ref _unflushedBytes, changeBytes);

    /// <inheritdoc cref="DiskUsers.Add"/>
    internal void NoteUser(string verb, string name, long sizeBytes) => _users.Add(verb, name, sizeBytes, Now);

    internal void NoteStarted(DiskClass kind, TimeSpan waited)
    {
        Started.Add(kind, 1);
        Waited.Add(kind, waited.Ticks);
    }

    private static string Format(double bytesPerSecond) => string.Create(CultureInfo.InvariantCulture, $"{bytesPerSecond / 1e6:0.#} MB/s");

    // Requires the lock, as do the next three. Call it before IsHolding changes.
    private TimeSpan Advance()
    {
        TimeSpan now = Now;
        _capacity.Add(movedBytes: 0, Interlocked.Exchange(ref _appendedBytes, 0));
        _capacity.Advance(now, IsHolding);
        _isSaturated = _capacity.SaturatedFor > TimeSpan.Zero;
        return now;
    }

    // Waiting for half of the window keeps steps large, which a disk that seeks needs.
    private bool HasRoomFor(long wantedBytes) =>
        _window.SizeBytes - _runningBytes >= Math.Min(wantedBytes, Math.Max(_window.SizeBytes / 2, BulkWindow.UnitBytes));

    private Step Grant(long wantedBytes)
    {
        long freeBytes = Math.Max(_window.SizeBytes - _runningBytes, BulkWindow.UnitBytes);
        bool isShort = wantedBytes > freeBytes;
        int sizeBytes = (int)(isShort ? freeBytes / BulkWindow.UnitBytes * BulkWindow.UnitBytes : wantedBytes);
        (_runningBytes, _shortCount) = (_runningBytes + sizeBytes, _shortCount + (isShort ? 1 : 0));
        return new Step(sizeBytes, isShort, _runningBytes);
    }

    private void AdmitFirst()
    {
        Waiter first = _waiting.Dequeue();
        first.Step = Grant(first.WantedBytes);
        first.Signal.Set();
    }

    /// <summary>The permission to give the device some bytes.</summary>
    /// <param name="SizeBytes">How many.</param>
    /// <param name="IsShort">True if more were wanted.</param>
    /// <param name="QueuedBytes">The size of all steps that were running, including this one.</param>
    internal readonly record struct Step(int SizeBytes, bool IsShort, long QueuedBytes)
    {
        public TimeSpan Start { get; init; }
    }

    private sealed class Waiter
    {
        public AutoResetEvent Signal { get; } = new(initialState: false);

        public long WantedBytes { get; set; }

        public Step Step { get; set; }
    }
}
