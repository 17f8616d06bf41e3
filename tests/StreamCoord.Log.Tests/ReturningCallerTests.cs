using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Threads;

namespace StreamCoord.Log.Tests;

/// <summary>How a log with a flush of its own waits for the callers of its last group. This thread acts as a network thread.</summary>
public sealed class ReturningCallerTests : IDisposable
{
    private static readonly TimeSpan WriteTime = TimeSpan.FromMicroseconds(600);

    private readonly IoThreadPool _threads = new("test", 1);
    private readonly FakeTimeProvider _time = new();
    private readonly SpareThreads _spare = new(1);
    private readonly AppendQueue _queue;

    // Written by one thread at a time, and read after the queue is idle.
    private readonly List<(int Count, bool IsOnPool)> _groups = [];
    private Action? _duringNextWrite;
    private bool _flushes = true;

    public ReturningCallerTests() => _queue = new AppendQueue(_threads, _time, int.MaxValue, int.MaxValue, Write);

    public void Dispose() => _threads.Dispose();

    [Fact]
    public void TheThreadThatReadsThem_WritesThemTogether()
    {
        WriteGroupOfThree();

        bool[] expectsMore = [AppendAndAsk(), AppendAndAsk(), AppendAndAsk()];
        _spare.RunBorrowed();

        Assert.Equal([true, true, false], expectsMore);
        Assert.Equal([(3, false)], AwaitGroups());
    }

    [Fact]
    public void TheThread_StopsReadingAfterHalfTheTimeOfTheLastWrite()
    {
        WriteGroupOfThree();

        AppendAndAsk();
        _time.Advance((WriteTime / 2) - TimeSpan.FromMicroseconds(1));
        bool expectsMoreBefore = SpareThreads.ExpectsMore();
        _time.Advance(TimeSpan.FromMicroseconds(1));
        bool expectsMoreAfter = SpareThreads.ExpectsMore();
        _spare.RunBorrowed();

        Assert.Equal((true, false), (expectsMoreBefore, expectsMoreAfter));
        Assert.Equal([(1, false)], AwaitGroups());
    }

    [Fact]
    public void AFullGroup_DoesNotWaitForMore_OrForTheThread()
    {
        WriteGroupOfThree();

        AppendAndAsk();
        Append(LogFlusher.OverlapBytesMin);
        List<(int, bool)> groups = AwaitGroups();
        _spare.RunBorrowed();

        Assert.Equal([(2, true)], groups);
    }

    [Fact]
    public void AGroup_DoesNotWait_IfTheLastOneNeededNoFlush()
    {
        WriteGroupOfThree();
        _flushes = false;
        Append(LogFlusher.OverlapBytesMin);
        _spare.RunBorrowed();

        _spare.Offer();
        bool expectsMore = AppendAndAsk();
        _spare.RunBorrowed();

        Assert.False(expectsMore);
        Assert.Equal([(1, false), (1, false)], AwaitGroups());
    }

    [Fact]
    public void ACallerOnAnotherThread_DoesNotWaitForTheThread()
    {
        WriteGroupOfThree();

        AppendAndAsk();
        var other = new Thread(() => Append());
        other.Start();
        other.Join();
        bool expectsMore = SpareThreads.ExpectsMore();
        _time.Advance(WriteTime);
        List<(int, bool)> groups = AwaitGroups();
        _spare.RunBorrowed();

        Assert.False(expectsMore);
        Assert.Equal([(2, true)], groups);
    }

    [Fact]
    public async Task TheWriter_ResumesTheCallers_ForWhichTheNextGroupWaits()
    {
        IdleThreads.Await(_threads);
        _duringNextWrite = () => Append();

        _spare.Offer();
        Task<Thread> resumer = FindResumerAsync(Append());
        _spare.RunBorrowed();
        _time.Advance(WriteTime);

        Assert.Equal((true, Thread.CurrentThread), (resumer.IsCompleted, await resumer));
        Assert.Equal([(1, false), (1, true)], AwaitGroups());
    }

    private static Task<Thread> FindResumerAsync(PendingAppend append) =>
        append.Reply.ContinueWith(
            _ => Thread.CurrentThread,
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );

    // Leaves this thread offered, and three callers expected.
    private void WriteGroupOfThree()
    {
        using var queued = new ManualResetEventSlim();
        _ = _threads.RunAsync(queued.Wait);
        Append();
        Append();
        Append();
        queued.Set();
        Assert.Equal([(3, true)], AwaitGroups());
        _groups.Clear();
        IdleThreads.Await(_threads);
        _spare.Offer();
    }

    private bool AppendAndAsk()
    {
        Append();
        return SpareThreads.ExpectsMore();
    }

    private PendingAppend Append(int sizeBytes = 1)
    {
        var append = new PendingAppend([], sizeBytes, RequiredAcks.All, -1, new AppendOrigin(null, false, ResumesInline: true));
        Assert.True(_queue.TryEnqueue(append));
        return append;
    }

    private List<(int, bool)> AwaitGroups()
    {
        SpinWait.SpinUntil(() => !_queue.IsBusy, RealTime.Limit(seconds: 60));
        return [.. _groups];
    }

    private bool Write(List<PendingAppend> group)
    {
        _groups.Add((group.Count, Thread.CurrentThread.Name == "test-0"));
        _time.Advance(WriteTime);
        Interlocked.Exchange(ref _duringNextWrite, null)?.Invoke();
        group.RefuseAll(ErrorCode.KafkaStorageError, "There is no log.");
        return _flushes;
    }
}
