using System.Text.RegularExpressions;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Client;
using StreamCoord.Testing;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Each test starts servers with a clock of its own.</summary>
[RunsIn(TestTier.Soak)]
public sealed partial class ClockJumpTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ADelayedJob_IsDue_AfterTheMachineHasSlept()
    {
        var clock = new SettableClock(TimeProvider.System);
        await using Site site = await Site.StartAsync(new() { TimeProvider = clock });
        await site.RunAsync("queues create alarms --topic wake");
        await using Producer producer = site.Server.Client.CreateProducer(new());
        await producer.ProduceAsync("wake", OutgoingRecord.Of(null, "morning").NotBefore(clock.GetUtcNow().AddHours(7)), Stop);
        await producer.ProduceAsync("wake", OutgoingRecord.Of(null, "now"), Stop);
        Assert.EndsWith("now\n", await site.RunAsync("queues take alarms wake -n 2"), StringComparison.Ordinal);

        clock.Set(TimeSpan.FromHours(8));

        Assert.Contains("morning", await site.RunAsync("queues take alarms wake"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ASiloThatSeemsToHaveBeenOffForLong_DeletesNothing_UntilItsClockIsConfirmed()
    {
        using var data = new TemporaryDirectory();
        await using (Site before = await Site.StartAsync(new() { DataDirectory = data.Path }))
        {
            await before.RunAsync("topics create week");
            await before.WriteAsync("week", "a");
        }
        var time = new TestClock();
        time.Advance(TimeSpan.FromDays(30));
        await using Site site = await Site.StartAsync(new() { DataDirectory = data.Path, TimeProvider = time });
        time.Advance(TimeSpan.FromHours(2));

        await Poll.ForAsync(
            () => site.TryAsync("problems"),
            list => list.Out.Contains("cluster confirm-clock 1", StringComparison.Ordinal)
        );
        await site.Partition("week").Maintain();
        Assert.Equal(Offset.Zero, (await site.Partition("week").Describe()).LogStartOffset);

        Assert.Contains("Check its id", await site.RefusalOfAsync("cluster confirm-clock 7 --yes"), StringComparison.Ordinal);
        await site.RunAsync("cluster confirm-clock 1 --yes");

        await Poll.UntilAsync(async () =>
        {
            await site.Partition("week").Maintain();
            return (await site.Partition("week").Describe()).LogStartOffset > Offset.Zero;
        });
        await Poll.ForAsync(() => site.TryAsync("problems"), list => !list.Out.Contains("confirm-clock", StringComparison.Ordinal));
    }

    [Fact]
    public async Task ThePlanOfASubtree_ShowsItsPauses_SoThatAWorkersDeletionsCanStay()
    {
        var clock = new SettableClock(TimeProvider.System);
        await using Site site = await Site.StartAsync(new() { TimeProvider = clock });
        for (int i = 0; i < 6; i++)
        {
            await site.RunAsync($"znodes create /jobs/{i} x -p");
        }
        for (int i = 0; i < 4; i++)
        {
            await site.RunAsync($"znodes delete /jobs/{i}");
            clock.Set(TimeSpan.FromSeconds(10));
        }
        await site.RunAsync("znodes deleteall /jobs");

        string plan = await site.UndoAsync("/jobs", "--dry-run");
        Assert.Contains("gets back 7 znode(s)", plan, StringComparison.Ordinal);
        Assert.Contains("before that time", await site.RefusalOfAsync($"undo {await site.FindUndoAsync("/jobs")} --since 2100-01-01"));
        await site.UndoAsync("/jobs", SinceOfThree().Match(plan).Value);

        Assert.Equal("45", string.Concat((await site.RunAsync("znodes ls /jobs")).Where(char.IsAsciiDigit)));
    }

    [GeneratedRegex(@"--since \S+(?= brings back the 3 )")]
    private static partial Regex SinceOfThree();
}
