using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Tests the readers of a history of znodes that was cut short.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ShortHistoryTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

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
        await site.RunAsync("znodes create /busy");
        Zxid created = TreeOf(site).AppliedZxid;
        await WriteAsync(site, 12);
        Zxid written = TreeOf(site).AppliedZxid;
        await using IAsyncEnumerator<WatchEvent> reader = Read(site, created).GetAsyncEnumerator(Stop);
        Assert.True(await reader.MoveNextAsync());

        await WriteAsync(site, 60);
        await AwaitCutAsync(site, written);

        await Assert.ThrowsAsync<HistoryGoneException>(async () =>
        {
            while (await reader.MoveNextAsync())
            {
                Assert.True(reader.Current.Zxid <= written);
            }
        });
    }

    [Fact]
    public async Task AChangeTopic_ThatCannotCatchUp_SaysFromWhereItMayLackChanges()
    {
        using var directory = new TemporaryDirectory();
        await using (Site first = await StartAsync(historyBytes: "65536", directory.Path))
        {
            await first.RunAsync("znodes create /app a");
            await first.RunAsync("znodes create /busy");
            await first.RunAsync("topics create changes -c streamcoord.znodes.path=/app");
            await Poll.ForAsync(() => first.ReadAsync("changes"), read => read == "0:a");
            Zxid written = TreeOf(first).AppliedZxid;
            await WriteAsync(first, 30);
            await AwaitCutAsync(first, written);
        }

        await using Site site = await StartAsync(historyBytes: "65536", directory.Path);

        await Poll.ForAsync(() => site.ReadAsync("changes"), read => read == "0:a 1:a");
        Assert.DoesNotContain("missed_after", await site.RunAsync("consume changes -p 0 -o 0 -n 1 -f %h"), StringComparison.Ordinal);
        Assert.Contains("missed_after=0x", await site.RunAsync("consume changes -p 0 -o 1 -n 1 -f %h"), StringComparison.Ordinal);
    }

    private static ICoordination TreeOf(Site site) => site.Server.Services.GetRequiredService<ICoordination>();

    private static IAsyncEnumerable<WatchEvent> Read(Site site, Zxid after) =>
        TreeOf(site).ReadHistoryAsync(ZNodeCaller.Service, "/busy", WatchKinds.Data, after, Stop);

    private static async Task AwaitCutAsync(Site site, Zxid after) =>
        await Poll.ForAsync(
            () => Record.ExceptionAsync(async () => await Read(site, after).AnyAsync(Stop)).AsTask(),
            failure => failure is HistoryGoneException
        );

    private static Task<Site> StartAsync(string historyBytes, string? directory = null) =>
        Site.StartAsync(
            new()
            {
                DataDirectory = directory,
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
