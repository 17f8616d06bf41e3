using System.Collections.Concurrent;
using System.Text;
using StreamCoord.Client.Recipes;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Recipes;

/// <summary>Recipes over connections that break at any call.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RecipesUnderFaultsTests
{
    private const int Workers = 4;
    private const int Rounds = 40;

    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 180);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact, RunsIn(TestTier.Gate)]
    public async Task OneHoldsALock_AndNoClientWaitsForEver()
    {
        int inside = 0;
        List<Zxid> tokens = [];

        await RunAsync("/lock", async (session, _, stop) =>
        {
            await using LockHold hold = await new DistributedLock(session, "/lock").AcquireAsync(stop);
            Assert.Equal(1, Interlocked.Increment(ref inside));
            tokens.Add(hold.FencingToken);
            await session.ExistsAsync("/lock", cancellationToken: stop);
            Interlocked.Decrement(ref inside);
        });

        Assert.Equal(Workers * Rounds, tokens.Count);
        Assert.Equal(tokens.Order(), tokens);
    }

    [Fact]
    public async Task TwoHoldASemaphoreOfTwo_AndNoClientWaitsForEver()
    {
        int inside = 0;
        int insideMax = 0;
        int times = 0;

        await RunAsync("/semaphore", async (session, _, stop) =>
        {
            await using LockHold hold = await new DistributedSemaphore(session, "/semaphore", 2).AcquireAsync(stop);
            int now = Interlocked.Increment(ref inside);
            Assert.InRange(now, 1, 2);
            InterlockedMax(ref insideMax, now);
            Interlocked.Increment(ref times);
            for (int i = 0; i < 8; i++)
            {
                await session.ExistsAsync("/semaphore", cancellationToken: stop);
            }
            Interlocked.Decrement(ref inside);
        });

        Assert.Equal((Workers * Rounds, 2), (times, insideMax));
    }

    [Fact]
    public async Task EachEntryOfAQueueIsDone_ByOneAtATime()
    {
        var sent = new ConcurrentDictionary<string, bool>();
        var inWork = new ConcurrentDictionary<string, bool>();
        var done = new ConcurrentDictionary<string, int>();

        await RunAsync(
            "/queue/entries",
            async (session, _, stop) =>
            {
                var queue = new DistributedQueue(session, "/queue");
                await EnqueueAsync(queue, sent, stop);
                await using QueueEntry entry = await queue.TakeAsync(stop);
                Assert.True(inWork.TryAdd(entry.Text, true), $"{entry.Text} was with two at a time");
                await session.ExistsAsync("/queue", cancellationToken: stop);
                done.AddOrUpdate(entry.Text, 1, (_, times) => times + 1);
                inWork.TryRemove(entry.Text, out bool _);
                await entry.CompleteAsync(stop);
            },
            async session =>
            {
                // Drain the entries whose enqueue had an unknown outcome.
                var queue = new DistributedQueue(session, "/queue");
                while (await queue.TryTakeAsync(Stop) is { } entry)
                {
                    done.AddOrUpdate(entry.Text, 1, (_, times) => times + 1);
                    await entry.CompleteAsync(Stop);
                }
                Assert.Empty(await session.GetChildrenAsync("/queue/taken", cancellationToken: Stop));
            }
        );

        Assert.Empty(sent.Where(one => one.Value).Select(one => one.Key).Except(done.Keys));
        Assert.All(done.Values, times => Assert.Equal(1, times));
    }

    [Fact]
    public async Task AllBeginTogether_AndEndTogether()
    {
        int[] entering = new int[Rounds];
        int[] leaving = new int[Rounds];

        await RunAsync("/barriers/0", async (session, round, stop) =>
        {
            var barrier = new DistributedDoubleBarrier(session, $"/barriers/{round}", Workers);
            Interlocked.Increment(ref entering[round]);
            await barrier.EnterAsync(stop);
            Assert.Equal(Workers, Volatile.Read(ref entering[round]));
            Interlocked.Increment(ref leaving[round]);
            await barrier.LeaveAsync(stop);
            Assert.Equal(Workers, Volatile.Read(ref leaving[round]));
        });
    }

    private static async Task EnqueueAsync(DistributedQueue queue, ConcurrentDictionary<string, bool> sent, CancellationToken stop)
    {
        while (true)
        {
            string text = Guid.NewGuid().ToString("N");
            try
            {
                await queue.EnqueueAsync(Encoding.UTF8.GetBytes(text), cancellationToken: stop);
                sent[text] = true;
                return;
            }
            catch (ZNodeException failure) when (failure.Error == ZNodeError.ConnectionLoss)
            {
                sent[text] = false;
            }
        }
    }

    private static void InterlockedMax(ref int place, int value)
    {
        for (int seen = Volatile.Read(ref place); seen < value; seen = Volatile.Read(ref place))
        {
            Interlocked.CompareExchange(ref place, value, seen);
        }
    }

    // Each worker has its own session. No znodes may remain under the path afterwards.
    private static async Task RunAsync(
        string path,
        Func<ZNodeSession, int, CancellationToken, Task> workAsync,
        Func<ZNodeSession, Task>? finishAsync = null
    )
    {
        await using var silo = new InsideSilo();
        await silo.InitializeAsync();
        int seed = TestSeed.Next();
        List<ZNodeSession> sessions = [];
        for (int i = 0; i < Workers; i++)
        {
            sessions.Add(await silo.Client.OpenSessionAsync(new ZNodeSessionOptions { TimeoutMs = 40_000 }, Stop));
        }
        silo.Faults.Begin(seed, oneIn: 20);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        over.CancelAfter(Limit);

        await Task.WhenAll(sessions.Select(session => Task.Run(() => RepeatAsync(session), Stop)));

        silo.Faults.Begin(seed, oneIn: 0);
        await (finishAsync ?? (_ => Task.CompletedTask))(sessions[0]);
        Assert.Empty(await sessions[0].GetChildrenAsync(path, cancellationToken: Stop));
        Assert.True(silo.Faults.Count > 20);
        foreach (ZNodeSession session in sessions)
        {
            await session.DisposeAsync();
        }

        async Task RepeatAsync(ZNodeSession session)
        {
            try
            {
                for (int round = 0; round < Rounds; round++)
                {
                    await workAsync(session, round, over.Token);
                }
            }
            catch
            {
                // Otherwise the other workers would wait for this one forever.
                await over.CancelAsync();
                throw;
            }
        }
    }
}
