using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Coordination;

/// <summary>A watch delivers every event once and in order, despite broken connections and lagging silos.</summary>
public sealed class ZNodeWatchTests
{
    [Fact]
    public async Task EveryEvent_IsDeliveredOnce_WhateverConnectionsSay()
    {
        int seed = TestSeed.Next();
        for (int i = 0; i < 500; i++)
        {
            await RunAsync(new Random(unchecked(seed + i)));
        }
    }

    private static async Task RunAsync(Random random)
    {
        List<WatchEvent> log = [];
        int zxid = 1;
        for (int i = 0; i < 60; i++)
        {
            // Events of the same transaction are adjacent.
            zxid += random.Next(3) == 0 ? 0 : random.Next(1, 3);
            log.Add(new WatchEvent(WatchEventType.DataChanged, $"/{i}", new Zxid(zxid)));
        }
        Zxid end = new(zxid);
        await using var watch = new ZNodeWatch("/", isRecursive: true, log.Count, _ => ValueTask.CompletedTask);
        watch.BeginCatchUp();
        watch.EndCatchUp(Zxid.Zero);
        int known = 0;
        for (int connection = 0; connection < 6; connection++)
        {
            // Each silo has a prefix of the log, possibly shorter than the previous silo's.
            known = Math.Min(log.Count, Math.Max(0, known + random.Next(-5, 20)));
            Connect(watch, log, known, random);
        }
        Connect(watch, log, log.Count, random: null);
        watch.Pass(end);
        watch.Fail(null);
        List<WatchEvent> told = [];
        await foreach (WatchEvent watchEvent in watch.ReadAsync(TestContext.Current.CancellationToken))
        {
            told.Add(watchEvent);
        }
        Assert.Equal(log, told);
    }

    // The connection breaks at random points.
    private static void Connect(ZNodeWatch watch, List<WatchEvent> log, int known, Random? random)
    {
        bool Breaks() => random?.Next(4) == 0;
        Zxid armedAt = known == 0 ? Zxid.Zero : log[known - 1].Zxid;
        List<WatchEvent> told = log.FindAll(watchEvent => watchEvent.Zxid <= armedAt);
        Queue<WatchEvent> live = new(log.Skip(told.Count).Take(random?.Next(10) ?? log.Count));
        (Zxid after, int skipCount) = watch.BeginCatchUp();
        bool isComplete = after >= armedAt;
        while (!isComplete)
        {
            if (Breaks())
            {
                return;
            }
            // Another watch of the session may have armed the path before.
            watch.Deliver(told[^1]);
            List<WatchEvent> missed = [.. told.Where(watchEvent => watchEvent.Zxid > after).Skip(skipCount).Take(3)];
            (after, skipCount) = watch.CatchUp(missed, armedAt);
            isComplete = missed.Count < 3;
            if (random?.Next(2) == 0 && live.TryDequeue(out WatchEvent? early))
            {
                watch.Deliver(early);
            }
        }
        watch.EndCatchUp(armedAt);
        while (live.TryDequeue(out WatchEvent? next) && !Breaks())
        {
            watch.Deliver(next);
        }
    }
}
