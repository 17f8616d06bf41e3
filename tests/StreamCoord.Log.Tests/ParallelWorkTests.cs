using System.Collections.Concurrent;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

public sealed class ParallelWorkTests : IDisposable
{
    private const int ThreadCount = 3;

    private static readonly TimeSpan Patience = RealTime.Limit(seconds: 60);

    private readonly IoThreadPool _threads = new("test-parallel", ThreadCount);

    public void Dispose() => _threads.Dispose();

    [Fact]
    public async Task EachItemRunsOnce_OnAsManyThreadsAsThePoolHas()
    {
        using var together = new Barrier(ThreadCount);
        ConcurrentBag<int> done = [];
        int[] items = [.. Enumerable.Range(0, 10 * ThreadCount)];
        var work = new ParallelWork<int>(_threads, items, item =>
        {
            Assert.True(together.SignalAndWait(Patience));
            done.Add(item);
        });

        await _threads.RunAsync(work.Complete);

        Assert.Equal(items, done.Order());
    }

    [Fact]
    public async Task TheCallerDoesAllTheWork_IfNoThreadIsFree()
    {
        using var released = new ManualResetEventSlim();
        Task[] held = [.. Enumerable.Range(1, ThreadCount - 1).Select(_ => _threads.RunAsync(() => released.Wait(Patience)))];
        List<int> done = [];

        await _threads.RunAsync(new ParallelWork<int>(_threads, [1, 2, 3], done.Add).Complete);

        Assert.DoesNotContain(held, task => task.IsCompleted);
        released.Set();
        await Task.WhenAll(held);
        Assert.Equal([1, 2, 3], done);
    }

    [Fact]
    public async Task AFailureOnAnotherThread_IsAwaitedAndThrown()
    {
        using var together = new Barrier(2);
        (Thread? caller, bool isCallerDone) = (null, false);
        var work = new ParallelWork<int>(_threads, [1, 2], _ =>
        {
            Assert.True(together.SignalAndWait(Patience));
            if (Thread.CurrentThread == caller)
            {
                Volatile.Write(ref isCallerDone, true);
                return;
            }
            SpinWait.SpinUntil(() => Volatile.Read(ref isCallerDone) && caller!.ThreadState.HasFlag(ThreadState.WaitSleepJoin), Patience);
            throw new IOException("The disk failed.");
        });

        await Assert.ThrowsAsync<IOException>(() =>
            _threads.RunAsync(() =>
            {
                caller = Thread.CurrentThread;
                work.Complete();
            })
        );
    }

    [Fact]
    public void AFailure_SkipsTheRemainingItems_EvenAfterThePoolHasStopped()
    {
        _threads.Dispose();
        List<int> started = [];
        var work = new ParallelWork<int>(_threads, [1, 2, 3], item => started.Add(item == 2 ? throw new IOException() : item));

        Assert.Throws<IOException>(work.Complete);

        Assert.Equal([1], started);
    }
}
