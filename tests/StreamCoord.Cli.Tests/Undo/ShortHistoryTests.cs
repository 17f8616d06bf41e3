using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Tests an undo whose deletion the history of znodes has only in part.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ShortHistoryTests
{
    [Fact]
    public async Task ADeletion_WhoseBeginningIsCompacted_IsNotUndoneInPart()
    {
        await using Site site = await Site.StartAsync(
            new()
            {
                Settings =
                {
                    ["ZNodes:HistoryBytes"] = "65536",
                    ["ZNodes:CheckpointBytes"] = "65536",
                    ["Log:CompactionIntervalMs"] = "100",
                },
            }
        );
        await site.RunAsync("znodes create /app/first a -p");
        await site.RunAsync("znodes create /app/second b");
        await site.RunAsync("znodes create /busy");
        await site.RunAsync("znodes delete /app/first");
        for (int i = 0; i < 30; i++)
        {
            await site.RunAsync($"znodes set /busy {new string('v', 50_000)}");
        }
        await Poll.ForAsync(() => site.TryAsync("problems"), result => result.Out.Contains("HistoryBytes", StringComparison.Ordinal));

        await site.RunAsync("znodes deleteall /app");

        string refusal = await site.RefusalOfAsync($"undo {await site.FindUndoAsync("/app")} --yes");
        Assert.Contains("was cut short", refusal, StringComparison.Ordinal);
    }
}
