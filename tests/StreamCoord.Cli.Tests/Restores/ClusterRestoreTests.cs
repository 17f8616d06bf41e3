using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Tests.Restores;

[RunsIn(TestTier.Soak)]
public sealed class ClusterRestoreTests
{
    [Fact]
    public async Task ARestoreIntoThreeSilos_ResumesWithoutItsLeader_AndIsReplicated()
    {
        await using var cluster = new LocalCluster();
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitHealthyAsync(1);
        (string archive, string large) = (cluster.PathOf("backup.tar"), new('x', 600_000));
        string restore = $"backups restore {archive} --topic orders --as restored";
        await On(1).RunAsync("topics create orders -p 3");
        await On(1).RunAsync("produce orders --partition 1", "one\n");
        await On(1).RunAsync("produce orders --partition 2", "two\n");
        await On(1).WriteAsync("orders", $"deleted,a{large} b{large} c{large}");
        await On(1).Partition("orders").DeleteRecords(new(1));
        await On(1).RunAsync("znodes create -p /app/db url");
        await On(1).RunAsync($"cluster backup {archive}");
        string[] written = await ReadAsync(1, "orders");

        await WatchedTool.InterruptAsync(cluster.Server(1).HttpAddress, restore);
        (int stopped, int other) = await StopLeaderAsync();
        Assert.Contains("being restored", await On(other).RefusalOfAsync("produce restored --partition 0", "early\n"));
        await On(other).RunAsync(restore);
        await On(other).RunAsync($"backups restore {archive} --path /app --as /app-restored");

        await cluster.StartAsync(stopped);
        await cluster.AwaitHealthyAsync(stopped);
        Assert.Equal("url\n", await On(stopped).RunAsync("znodes get /app-restored/db"));
        (_, other) = await StopLeaderAsync();
        Assert.Equal(written, await ReadAsync(other, "restored"));
        await On(other).RunAsync("produce restored --partition 0", "new\n");

        Site On(int node) => new(cluster.Server(node));

        Task<string[]> ReadAsync(int node, string topic) =>
            Task.WhenAll(Enumerable.Range(0, 3).Select(partition => On(node).ReadAsync(topic, partition)));

        async Task<(int Stopped, int Other)> StopLeaderAsync()
        {
            TopicDescription topic = (await cluster.Server(1).Client.Topics.FindAsync("restored", TestContext.Current.CancellationToken))!;
            Assert.Equal(3, topic.ReplicationFactor);
            int leader = topic.Partitions[0].Leader.Value;
            await cluster.StopAsync(leader);
            return (leader, (leader % 3) + 1);
        }
    }
}
