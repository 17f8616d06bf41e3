using System.Security.Cryptography;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Teams;

[RunsIn(TestTier.Soak)]
public sealed class TeamClusterTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Limits_HoldAcrossSilos_WithoutOne_AndAfterItsRestart()
    {
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.AwaitHealthyAsync(1);

        ToolResult[] rivals = await Task.WhenAll(
            Enumerable.Range(1, 3).Select(node => _cluster.RunAsync(node, $"teams set r{node} --prefix same."))
        );
        Assert.Equal([ExitCodes.Done, ExitCodes.Refused, ExitCodes.Refused], rivals.Select(result => result.Code).Order());

        (await _cluster.RunAsync(1, "teams set shop --prefix shop. --max-partitions 12 --max-stored 50kB")).Done();
        ToolResult[] created = await Task.WhenAll(
            Enumerable.Range(0, 18).Select(i => _cluster.RunAsync((i % 3) + 1, $"topics create shop.{i} --partitions 3"))
        );
        Assert.Equal(14, created.Count(result => result.Error.Contains("has 12 of at most 12 partitions")));
        string topic = (await _cluster.RunAsync(2, "topics list")).Done().Lines[0];

        // No single leader holds as much as the limit.
        for (int partition = 0; partition < 3; partition++)
        {
            string value = Convert.ToBase64String(RandomNumberGenerator.GetBytes(18_000));
            await Poll.UntilAsync(async () =>
                (await _cluster.RunAsync(1, $"produce {topic} --partition {partition}", value)).Code == ExitCodes.Done
            );
        }
        await AwaitFullAsync(1, 2, 3);
        await _cluster.StopAsync(3);
        await AwaitFullAsync(1, 2);
        await _cluster.StartAsync(3);
        await AwaitFullAsync(3);

        (await _cluster.RunAsync(3, "teams set shop --max-stored none")).Done();
        await Poll.UntilAsync(async () => (await _cluster.RunAsync(1, $"produce {topic}", "x")).Code == ExitCodes.Done);

        async Task AwaitFullAsync(params int[] nodes)
        {
            foreach (int node in nodes)
            {
                await Poll.ForAsync(() => _cluster.RunAsync(node, "teams describe shop"), shown => shown.Out.Contains("(full)"));
            }
            for (int partition = 0; partition < 3; partition++)
            {
                await Poll.ForAsync(
                    () => _cluster.RunAsync(nodes[0], $"produce {topic} --partition {partition}", "x"),
                    result => result.Error.Contains("has reached its limit")
                );
            }
        }
    }

    [Fact, RunsIn(TestTier.Gate)]
    public async Task ARestoredCluster_HasItsTeams_AndTheirLimits()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        (string archive, string data) = (_cluster.PathOf("backup.tar"), _cluster.PathOf("restored"));
        await using (StreamCoordServer source = await StreamCoordServer.StartAsync(new StreamCoordServerOptions(), stop))
        {
            (await RunAsync(source, "teams set shop --prefix shop. --subtree /shop --max-partitions 2 --max-retention 30d")).Done();
            (await RunAsync(source, "topics create shop.a --partitions 2")).Done();
            Assert.Equal("2", (await RunAsync(source, "znodes get /streamcoord/version")).Out.Trim());
            (await RunAsync(source, $"cluster backup {archive}")).Done();
        }

        (await Tool.RunAsync(["backups", "restore", archive, "--data", data])).Done();

        await using StreamCoordServer restored = await StreamCoordServer.StartAsync(
            new StreamCoordServerOptions { DataDirectory = data },
            stop
        );
        Assert.Contains("has 2 of at most 2 partitions", (await RunAsync(restored, "topics create shop.b")).Error);
        Assert.Contains("Retention:   at most 30 days", (await RunAsync(restored, "teams describe shop")).Done().Lines);

        static Task<ToolResult> RunAsync(StreamCoordServer server, string line) =>
            Tool.RunAsync([.. line.Split(' '), "--url", $"{server.HttpAddress}"]);
    }
}
