using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests.Scheduling;

/// <summary>Runs the scheduler against models of devices, on a fake clock.</summary>
public sealed class DiskSchedulerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly DiskScheduler _scheduler;

    public DiskSchedulerTests() => _scheduler = new DiskScheduler(_time);

    [Theory]
    [InlineData(125, 1, 5)]
    [InlineData(30, 1, 18)]
    [InlineData(200, 8, 30)]
    [InlineData(3_000, 0.1, 13)]
    public void TheWindow_UsesAnyDevice_AndKeepsItsQueueShort(int megabytesPerSecond, double latencyMs, double queueMsMax)
    {
        Saturate(megabytesPerSecond, latencyMs, seconds: 10);

        List<int> steps = Saturate(megabytesPerSecond, latencyMs, seconds: 10);

        Assert.InRange(steps.Max() / 1e3 / megabytesPerSecond, 0, queueMsMax);
        Assert.InRange(steps.Sum(step => step / 1e6) / 10 / megabytesPerSecond, 0.9, 1.01);
        Assert.InRange(_scheduler.BytesPerSecond!.Value / 1e6 / megabytesPerSecond, 0.9, 1.01);
    }

    [Fact]
    public void AVolumeThatLosesItsBurst_IsLearnedAgain()
    {
        Saturate(1_000, latencyMs: 1, seconds: 5);
        Assert.True(_scheduler.IsFast);

        Saturate(125, latencyMs: 1, seconds: 10);

        Assert.False(_scheduler.IsFast);
        Assert.InRange(Saturate(125, latencyMs: 1, seconds: 1).Max(), 1, 4 * BulkWindow.UnitBytes);
    }

    [Theory]
    [InlineData(1, 3, true)]
    [InlineData(100, 3, false)]
    [InlineData(1, 100, false)]
    public void ABusyDisk_IsToldFromASlowOne(double latencyMs, int flushMs, bool isMerelyBusy)
    {
        Assert.False(_scheduler.IsMerelyBusy);

        Saturate(125, latencyMs, seconds: 10);
        for (int i = 0; i < 20; i++)
        {
            _scheduler.NoteFlushed(0, TimeSpan.FromMilliseconds(flushMs), isBlock: false);
        }

        Assert.Equal(isMerelyBusy, _scheduler.IsMerelyBusy);
    }

    [Fact]
    public void AMinuteAtTheLimit_IsAProblem_ThatNamesTheHeaviestOfManyUsers()
    {
        Assert.Null(_scheduler.BytesPerSecond);
        Saturate(125, latencyMs: 1, seconds: 55);
        Assert.Null(_scheduler.Problem);
        Saturate(125, latencyMs: 1, seconds: 10);

        _scheduler.NoteUser("writes of", "importer", 200_000_000);
        for (int i = 0; i < 10 * DiskUsers.CountMax; i++)
        {
            _scheduler.NoteUser("writes of", $"app-{i}", 1_000);
        }

        Assert.Matches(@"limit of about 1[12]\d.* MB/s .* the writes of importer, with 100 MB/s", _scheduler.Problem);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Null(_scheduler.Problem);
    }

    [Fact]
    public void LargerWrites_AreLiveWork_OnlyWhileTheDiskFlushesThemQuickly()
    {
        Assert.InRange(FlushRepeatedly(tookMs: 1, count: 100), 580_000, 600_000);
        Assert.Equal(DiskScheduler.LiveBytesMax, FlushRepeatedly(tookMs: 20, count: 8));
        Assert.Equal(DiskScheduler.LiveFlushBytesMax, FlushRepeatedly(tookMs: 0.1, count: 100));

        // The burst of a volume whose limit is known.
        Saturate(125, latencyMs: 1, seconds: 5);
        Assert.Equal(DiskScheduler.LiveBytesMax, FlushRepeatedly(tookMs: 0.1, count: 100));
        Assert.Equal(0, _scheduler.UnsteppedBytesMax);

        long FlushRepeatedly(double tookMs, int count)
        {
            for (int i = 0; i < count; i++)
            {
                _scheduler.NoteLargeFlush(300_000, TimeSpan.FromMilliseconds(tookMs));
            }
            return _scheduler.LiveWriteBytesMax;
        }
    }

    [Theory]
    [InlineData(20, 7, false)]
    [InlineData(80, 7, true)]
    [InlineData(80, 0.1, false)]
    public void AHeavySegment_IsWrittenOnce_WhileBandwidthIsShort(int allMegabytes, double ownMegabytes, bool isWrittenOnce)
    {
        Saturate(125, latencyMs: 1, seconds: 5);
        RecentRate rate = default;

        for (int second = 0; second < 5; second++)
        {
            _scheduler.NoteAppended(allMegabytes * 1_000_000);
            _time.Advance(TimeSpan.FromSeconds(1));
            _scheduler.NoteMoved(allMegabytes * 1_000_000);
            rate.Add((long)(ownMegabytes * 1e6), _scheduler.Now);
        }

        Assert.Equal(isWrittenOnce, _scheduler.MustWriteOnce(rate));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(4, false)]
    public void SlowBlocksOfTheWriteAheadLog_ShowTheLimit_UnlessSmallOnesAreAsSlow(int smallMs, bool isAtLimit)
    {
        _scheduler.NoteFlushed(4_096, TimeSpan.FromMilliseconds(smallMs), isBlock: true);

        for (int i = 0; i < 800; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(4));
            _scheduler.NoteFlushed(500_000, TimeSpan.FromMilliseconds(4), isBlock: true);
        }

        Assert.Equal(isAtLimit, _scheduler.BytesPerSecond is > 120_000_000 and < 130_000_000);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(1, false)]
    public void ADiskThatIsNearItsLimit_IsMeasured_ButIsNoProblem(int slowMs, bool isMeasured)
    {
        _scheduler.NoteFlushed(4_096, TimeSpan.FromMilliseconds(1), isBlock: true);

        for (int i = 0; i < 7_000; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            _scheduler.NoteFlushed(500_000, TimeSpan.FromMilliseconds(slowMs), isBlock: true);
        }

        Assert.Equal((isMeasured, null), (_scheduler.BytesPerSecond is not null, _scheduler.Problem));
    }

    [Fact]
    public async Task AFlush_WaitsForOneThatHasStepsLeft_ButNotForever()
    {
        (FlushGroup patient, FlushGroup hasty) = (new(TimeSpan.FromHours(1)), new(TimeSpan.FromMilliseconds(1)));
        Array.ForEach([patient, patient, hasty, hasty], group => group.Enter());
        var first = new Thread(patient.Leave) { IsBackground = true };

        first.Start();
        await Poll.UntilAsync(() => first.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
        hasty.Leave();
        Assert.True(first.IsAlive);
        patient.Leave();

        await Poll.UntilAsync(() => !first.IsAlive);
    }

    [Fact]
    public void AFewRequestsThatHang_AreNotTakenForTheLimit()
    {
        _scheduler.NoteFlushed(4_096, TimeSpan.FromMilliseconds(1), isBlock: true);

        for (int i = 0; i < 5; i++)
        {
            DiskScheduler.Step step = _scheduler.Begin(int.MaxValue);
            _time.Advance(TimeSpan.FromSeconds(1));
            _scheduler.End(step, step.SizeBytes);
            _scheduler.NoteFlushed(500_000, TimeSpan.FromSeconds(1), isBlock: true);
        }

        Assert.Null(_scheduler.BytesPerSecond);
    }

    [Fact]
    public void UrgentWork_GoesFirst_ButNothingWaitsForever()
    {
        var queue = new WorkQueue(threadCount: 1);
        queue.Add(new Named("heavy"), DiskClaim.BulkAt(1e9), TimeSpan.Zero);
        queue.Add(new Named("light"), DiskClaim.BulkAt(0), TimeSpan.Zero);
        queue.Add(new Named("first"), DiskClaim.Live, TimeSpan.Zero);
        queue.Add(new Named("second"), DiskClaim.Live, TimeSpan.Zero);
        queue.Add(new Named("lock"), DiskClaim.Control, TimeSpan.FromMilliseconds(100));
        queue.Add(new Named("later lock"), DiskClaim.Control, TimeSpan.FromSeconds(1));

        List<string> order = [];
        while (queue.TryTake() is { } next)
        {
            order.Add(((Named)next.Work).Name);
            queue.End(next);
        }

        Assert.Equal(["lock", "first", "second", "light", "heavy", "later lock"], order);
    }

    // One stream of bulk work, whose thread is sometimes late. Returns the sizes of its steps.
    private List<int> Saturate(int megabytesPerSecond, double latencyMs, int seconds)
    {
        var random = new Random(TestSeed.Next());
        List<int> steps = [];
        for (TimeSpan end = _scheduler.Now + TimeSpan.FromSeconds(seconds); _scheduler.Now < end; )
        {
            DiskScheduler.Step step = _scheduler.Begin(int.MaxValue);
            double lateMs = random.Next(100) == 0 ? 3 : 0;
            _time.Advance(TimeSpan.FromMilliseconds(Math.Max(latencyMs, step.SizeBytes / 1e3 / megabytesPerSecond) + lateMs));
            _scheduler.End(step, step.SizeBytes);
            steps.Add(step.SizeBytes);
        }
        return steps;
    }

    private sealed record Named(string Name) : IIoWork
    {
        public void Run() { }
    }
}
