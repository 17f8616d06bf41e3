using System.Collections.Concurrent;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;
using StreamCoord.Threads;

namespace StreamCoord.Log.Tests.WriteAhead;

/// <summary>When a round starts, and on which thread.</summary>
public sealed class RoundSchedulingTests : IDisposable
{
    private static readonly TimeSpan Patience = RealTime.Limit(seconds: 60);

    private readonly IoThreadPool _threads = new("test", 2);
    private readonly CountingClock _clock = new();
    private readonly ConcurrentQueue<string> _steps = new();
    private readonly WriteRounds _rounds;

    public RoundSchedulingTests() => _rounds = new WriteRounds(_threads, _clock);

    public void Dispose() => _threads.Dispose();

    [Theory]
    [InlineData(2, false, "write first, write late, flush first, flush late")]
    [InlineData(2, true, "write first, flush first")]
    [InlineData(1, false, "write first, flush first")]
    [InlineData(0, false, "write first, flush first")]
    public void ARound_WaitsForTheCallersOfTheLast_UnlessItIsUrgent(int callers, bool isUrgent, string steps)
    {
        RunHere(new Work("last", new()) { OnWrite = () => _clock.Advance(TimeSpan.FromMilliseconds(1)) }, callers);
        _clock.After(readings: 50, () => Append(new Work("late", _steps)));

        RunHere(new Work("first", _steps) { IsUrgent = isUrgent }, appendCount: 1);

        Assert.Equal(steps, string.Join(", ", _steps));
    }

    [Fact]
    public void TheWaitForARound_CountsInTheClassOfEachWrite()
    {
        ConcurrentQueue<(DiskClass Class, TimeSpan Waited)> started = [];
        _threads.Started = (kind, waited) => started.Enqueue((kind, waited));
        SpareThreads spare = Defer(new Work("znode", _steps) { Claim = DiskClaim.Control }, appendCount: 1);
        _clock.Advance(TimeSpan.FromMilliseconds(7));

        spare.RunBorrowed();

        Assert.InRange(Assert.Single(started, task => task.Class == DiskClass.Control).Waited.TotalMilliseconds, 7, 8);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ARound_WaitsAtMostHalfAsLongAsTheLastTook_IncludingTheTimeThatItsThreadReads(bool reads)
    {
        RunHere(new Work("last", new()) { OnWrite = () => _clock.Advance(TimeSpan.FromMicroseconds(200)) }, appendCount: 2);
        long started = _clock.GetTimestamp();

        SpareThreads spare = Defer(new Work("first", _steps), appendCount: 1);
        int readCount = 0;
        while (reads && SpareThreads.ExpectsMore())
        {
            readCount++;
        }
        spare.RunBorrowed();

        Assert.Equal(reads, readCount > 0);
        Assert.InRange(_clock.GetElapsedTime(started).TotalMicroseconds, 100, 120);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AnotherThread_DoesNotWaitForTheThreadOfADeferredRound(bool isForTheSameLog)
    {
        var deferred = new Work("deferred", _steps);
        SpareThreads spare = Defer(deferred, appendCount: 1);

        new Thread(isForTheSameLog ? _rounds.NoteAppend : () => _rounds.TryPost(new Work("other", _steps))).Start();
        bool isCompleted = SpinWait.SpinUntil(() => deferred.IsCompleted, Patience);
        spare.RunBorrowed();

        Assert.True(isCompleted);
    }

    [Fact]
    public void AFullRound_DoesNotWaitForItsThread()
    {
        var deferred = new Work("deferred", _steps);
        SpareThreads spare = Defer(deferred, appendCount: 1);

        for (int i = 1; i < WriteRounds.WritesMax; i++)
        {
            Append(new Work("next", _steps));
        }
        bool isCompleted = SpinWait.SpinUntil(() => deferred.IsCompleted, Patience);
        spare.RunBorrowed();

        Assert.True(isCompleted);
    }

    [Fact]
    public void AStalledWrite_DoesNotDelayLaterOnes()
    {
        var later = new Work("later", _steps);

        RunHere(new Work("stalled", _steps) { OnWrite = Stall }, appendCount: 1);

        Assert.Equal(["write later", "flush later", "write stalled", "flush stalled"], _steps);

        void Stall()
        {
            _clock.Advance(WriteRounds.StallTime);
            Append(later);
            SpinWait.SpinUntil(() => later.IsCompleted, Patience);
        }
    }

    private void Append(Work work)
    {
        Assert.True(_rounds.TryPost(work));
        _rounds.NoteAppend();
    }

    private SpareThreads Defer(Work work, int appendCount)
    {
        IdleThreads.Await(_threads);
        var spare = new SpareThreads(1);
        spare.Offer();
        Assert.True(_rounds.TryPost(work));
        for (int i = 0; i < appendCount; i++)
        {
            _rounds.NoteAppend();
        }
        return spare;
    }

    private void RunHere(Work work, int appendCount) => Defer(work, appendCount).RunBorrowed();

    private sealed class Work(string name, ConcurrentQueue<string> steps) : IRoundWork
    {
        private volatile bool _isCompleted;

        public Action? OnWrite { get; init; }

        public DiskClaim Claim { get; init; } = DiskClaim.Live;

        public bool IsUrgent { get; init; }

        public long WrittenBytes => 0;

        public bool IsCompleted => _isCompleted;

        public bool Write()
        {
            OnWrite?.Invoke();
            steps.Enqueue($"write {name}");
            return true;
        }

        public void Flush() => steps.Enqueue($"flush {name}");

        public void Complete() => _isCompleted = true;

        public void Run() => throw new NotSupportedException();
    }

    // Advances by a microsecond whenever it is read, so that a test can act in the middle of a wait.
    private sealed class CountingClock : TimeProvider
    {
        private long _microseconds;
        private (long At, Action? Action) _due;

        public override long TimestampFrequency => 1_000_000;

        public void Advance(TimeSpan time) => Interlocked.Add(ref _microseconds, (long)time.TotalMicroseconds);

        public void After(int readings, Action action) => _due = (_microseconds + readings, action);

        public override long GetTimestamp()
        {
            long now = Interlocked.Increment(ref _microseconds);
            if (now == _due.At)
            {
                _due.Action?.Invoke();
            }
            return now;
        }
    }
}
