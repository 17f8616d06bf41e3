using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Tests the readers of a history of znodes that was cut short.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ShortHistoryTests
{
    [Fact]
    public async Task ADeletion_WhoseBeginningIsCompacted_IsNotUndoneInPart()
    {
        await using Site site = await StartAsync(historyBytes: "65536");
        await site.RunAsync("znodes create /app/first a -p");
        await site.RunAsync("znodes create /app/second b");
        await site.RunAsync("znodes create /busy");
        await site.RunAsync("znodes delete /app/first");
        await WriteAsync(site, 30);
        await Poll.ForAsync(() => site.TryAsync("problems"), result => result.Out.Contains("HistoryBytes", StringComparison.Ordinal));

        await site.RunAsync("znodes deleteall /app");

        string refusal = await site.RefusalOfAsync($"undo {await site.FindUndoAsync("/app")} --yes");
        Assert.Contains("was cut short", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AReader_ThatCompactionOvertakes_IsToldSo()
    {
        await using Site site = await StartAsync(historyBytes: "1048576");
        ICoordination tree = site.Server.Services.GetRequiredService<ICoordination>();
        CancellationToken stop = TestContext.Current.CancellationToken;
        await site.RunAsync("znodes create /busy");
        Zxid created = tree.AppliedZxid;
        await WriteAsync(site, 12);
        Zxid written = tree.AppliedZxid;
        await using IAsyncEnumerator<WatchEvent> reader = Read(created).GetAsyncEnumerator(stop);
        Assert.True(await reader.MoveNextAsync());

        await WriteAsync(site, 60);
        await Poll.ForAsync(
            () => Record.ExceptionAsync(async () => await Read(written).AnyAsync(stop)).AsTask(),
            failure => failure is HistoryGoneException
        );

        await Assert.ThrowsAsync<HistoryGoneException>(async () =>
        {
            while (await reader.MoveNextAsync())
            {
                Assert.True(reader.Current.Zxid <= written);
            }
        });

        IAsyncEnumerable<WatchEvent> Read(Zxid after) => tree.ReadHistoryAsync(ZNodeCaller.Service, "/busy", WatchKinds.Data, after, stop);
    }

    private static Task<Site> StartAsync(string historyBytes) =>
        Site.StartAsync(
            new()
            {
                Settings =
                {
                    ["ZNodes:HistoryBytes"] = historyBytes,
                    ["ZNodes:CheckpointBytes"] = "65536",
                    ["Log:CompactionIntervalMs"] = "100",
                },
            }
        );

    private static async Task WriteAsync(Site site, int count)
    {
        for (int i = 0; i < count; i++)
        {
            await site.RunAsync($"znodes set /busy {new string('v', 50_000)}");
        }
    }
}
