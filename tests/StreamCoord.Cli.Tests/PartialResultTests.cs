using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

[RunsIn(TestTier.Soak)]
public sealed class PartialResultTests
{
    [Fact]
    public async Task AList_WithoutTheFiguresOfOnePartition_IsPrinted_AndFails()
    {
        string[] commands = ["topics list --long", "tables list", "tables describe jobs", "queues list", "queues describe workers"];
        await using var cluster = new LocalCluster();
        cluster.Settings["Tier:Location"] = cluster.PathOf("tier");
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitHealthyAsync(1);
        var site = new Site(cluster.Server(1));
        await site.RunAsync("topics create jobs -p 3 --replication-factor 1 -c streamcoord.table=append");
        await site.RunAsync("queues create workers --topic jobs");
        foreach (string command in commands)
        {
            await Poll.ForAsync(() => site.TryAsync(command), result => result.Code == ExitCodes.Done);
        }

        await cluster.StopAsync(3);

        foreach (string command in commands)
        {
            ToolResult partial = await Poll.ForAsync(() => site.TryAsync(command), result => result.Error.Contains("Some figures"));
            Assert.Equal((command, ExitCodes.Refused, true), (command, partial.Code, partial.Out.Contains("jobs")));
        }
    }
}
