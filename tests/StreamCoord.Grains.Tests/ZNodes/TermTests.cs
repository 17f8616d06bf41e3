using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Tests.ZNodes.Checking;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.ZNodes;

/// <summary>
/// Ends sequencer terms during writes with a failing disk, a full disk or a rival sequencer. Acknowledged writes survive, other writes are
/// complete or absent, and the next term continues.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class TermTests(ITestOutputHelper output)
{
    private const int Rounds = 6;

    [Fact]
    public Task FlushesThatFail_CostOnlyWhatWasNotAcknowledged() =>
        RunAsync(
            (silo, random) =>
            {
                silo.Disk.FlushFailures = 1 + random.Next(2);
                return Task.CompletedTask;
            }
        );

    [Fact]
    public Task DiskThatIsFullForAWhile_CostsOnlyWhatWasNotAcknowledged() =>
        RunAsync(
            async (silo, random, history) =>
            {
                int freeBytesMax = random.Next(2_000);
                ZNodeReply reply;
                do
                {
                    // The silo frees megabytes if the disk fills while it creates its write-ahead log.
                    silo.Disk.CapacityBytes = Math.Min(silo.Disk.CapacityBytes, silo.Disk.UsedBytes + freeBytesMax);
                    var write = new SetDataOperation("/t", BitConverter.GetBytes(-random.Next()));
                    reply = await history.ObserveAsync(101, ZNodeCaller.Anonymous, write, false, () => silo.RunAsync(write));
                } while (reply.IsOk);
                silo.Disk.CapacityBytes = long.MaxValue;
            }
        );

    [Fact]
    public Task TermBegunElsewhere_FencesTheOneBefore() =>
        RunAsync(async (silo, _) => Assert.Equal(ErrorCode.None, (await silo.Log.BeginTerm()).Error));

    [Fact]
    public async Task SecondSequencer_AndTheFirst_NeverWriteInOneTerm()
    {
        var wrote = 0;
        await RunAsync(
            async (silo, random, history) =>
            {
                // The silo's own term usually fences the rival first, until the clients stop writing.
                for (int before = wrote; wrote == before; )
                {
                    (SequencerTerm rival, LeaderEpoch epoch) = await BeginRivalAsync(silo);
                    for (int i = 0; i < 20; i++)
                    {
                        var write = new SetDataOperation("/t", BitConverter.GetBytes(-random.Next()));
                        ZNodeReply reply = await history.ObserveAsync(100, ZNodeCaller.Anonymous, write, false, async () =>
                            (
                                await rival.SubmitAsync(
                                    new WriteBatch(Guid.Empty, 0, epoch, [new WriteRequest(ZNodeCaller.Anonymous, write)])
                                )
                            ).Replies[0]
                        );
                        wrote += reply.IsOk ? 1 : 0;
                    }
                    rival.Dispose();
                }
            }
        );
        output.WriteLine($"the rival wrote {wrote} times");
    }

    [Fact]
    public async Task SequencerThatWasReplacedWhileIdle_BeginsANewTermForTheNextWrite()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/a", new byte[1], AclEntry.Open));
        var write = new SetDataOperation("/a", new byte[2]);
        (SequencerTerm rival, LeaderEpoch epoch) = await BeginRivalAsync(silo);
        WriteBatchReply reply = await rival.SubmitAsync(new WriteBatch(Guid.Empty, 0, epoch, [new(ZNodeCaller.Anonymous, write)]));
        await silo.Services.GetRequiredService<TreeFeed>().WaitAppliedAsync(reply.Replies[0].Zxid);
        rival.Dispose();

        ZNodeReply next = await silo.MustAsync(write).WaitAsync(RealTime.Limit(seconds: 30), TestContext.Current.CancellationToken);

        Assert.Equal(2, next.Stat!.Value.Version);
        Assert.True(await silo.Sequencer.GetTerm() > epoch);
    }

    [Fact]
    public async Task WriteInFlight_WhenTheDiskFails_IsNotKnown_AndConnectionsBreak()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/a", new byte[1], AclEntry.Open));
        var client = new WatchingClient(silo.Tree, new Random(1));
        await client.CompleteAsync();
        silo.Disk.FlushFailures = 1;

        Assert.Equal(ZNodeError.ConnectionLoss, (await silo.RunAsync(new SetDataOperation("/a", new byte[2]))).Error);
        Assert.Equal(1, (await silo.MustAsync(new GetDataOperation("/a"))).Stat!.Value.DataLength);
        silo.Disk.FlushFailures = 1;
        ZNodeReply early = await silo.RunAsync(new SetDataOperation("/a", new byte[3]));
        // The term could not start, so it is safe to report that nothing was applied.
        Assert.Equal(ZNodeError.RequestTimeout, early.Error);
        Assert.Equal(1, (await silo.MustAsync(new SetDataOperation("/a", new byte[4]))).Stat!.Value.Version);
        silo.Disk.FlushFailures = 1;
        await client.SendAsync(new Sent(new SetDataOperation("/a", new byte[5])));
        await client.CompleteAsync();

        Assert.Single(client.BreakReasons);
        await client.DisposeAsync();
        Assert.Equal(4, (await silo.MustAsync(new GetDataOperation("/a"))).Stat!.Value.DataLength);
        Assert.Equal(2, (await silo.MustAsync(new SetDataOperation("/a", new byte[6]))).Stat!.Value.Version);
    }

    [Fact]
    public async Task WriteThatFindsNoSequencer_BreaksItsConnection_AndChangesNothing()
    {
        await using TreeSilo silo = await TreeSilo.StartAsync();
        await silo.MustAsync(new CreateOperation("/a", new byte[1], AclEntry.Open));
        var client = new WatchingClient(silo.Tree, new Random(1));
        await client.CompleteAsync();
        silo.Disk.FlushFailures = 1;
        Assert.Equal(ZNodeError.ConnectionLoss, (await silo.RunAsync(new SetDataOperation("/a", new byte[2]))).Error);

        silo.Disk.FlushFailures = 1;
        await client.SendAsync(new Sent(new SetDataOperation("/a", new byte[3])));
        await client.CompleteAsync();

        Assert.StartsWith("The write was not executed", Assert.Single(client.BreakReasons), StringComparison.Ordinal);
        await client.DisposeAsync();
        Assert.Equal(1, (await silo.MustAsync(new GetDataOperation("/a"))).Stat!.Value.DataLength);
    }

    // The silo's sequencer usually starts its next term first.
    private static async Task<(SequencerTerm Rival, LeaderEpoch Epoch)> BeginRivalAsync(TreeSilo silo)
    {
        var feed = silo.Services.GetRequiredService<TreeFeed>();
        while (true)
        {
            TermReply granted = await silo.Log.BeginTerm();
            await feed.WaitOffsetAsync(granted.EndOffset);
            if (silo.Services.GetRequiredService<TreeLog>().FindTerm() is not { } leader || leader.Epoch != granted.Epoch)
            {
                continue;
            }
            var context = new TermContext(
                leader,
                new ZNodeOptions(),
                TimeProvider.System,
                silo.Services.GetRequiredService<TreeMetrics>(),
                NullLogger.Instance,
                SessionsBefore: null
            );
            if ((await SequencerTerm.BeginAsync(context, feed)).Term is { } rival)
            {
                return (rival, granted.Epoch);
            }
        }
    }

    private Task RunAsync(Func<TreeSilo, Random, Task> trouble) => RunAsync((silo, random, _) => trouble(silo, random));

    private async Task RunAsync(Func<TreeSilo, Random, History, Task> trouble)
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        await using TreeSilo silo = await TreeSilo.StartAsync(TreeWorker.SiloOptions);
        var workload = new TreeWorkload(silo, seed);
        await workload.CreateRootAsync();
        LeaderEpoch before = await silo.Sequencer.GetTerm();
        for (int round = 0; round < Rounds; round++)
        {
            Task running = workload.RunAsync(60);
            await workload.WaitForAsync(workload.History.Observations.Count + random.Next(200));
            await trouble(silo, random, workload.History);
            await running;
            silo.Disk.FlushFailures = 0;
        }
        Assert.True(await silo.Sequencer.GetTerm() > before);
        output.WriteLine($"{workload.AcknowledgedCount} writes acknowledged, {workload.UnknownCount} not known");
        await workload.AssertConsistentAsync();
        await silo.RestartAsync();
        await workload.AssertConsistentAsync();
    }
}
