using System.Diagnostics;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Cuts the link between two of three silos. No silo is declared dead then, so all must keep serving.</summary>
[Collection(nameof(OneCluster))]
public sealed class BrokenLinkTests(SharedCluster shared, ITestOutputHelper output)
{
    private static readonly TimeSpan ServiceLimit = TimeSpan.FromSeconds(15);

    /// <summary>Longer than a broker's session of 18 s, and than Orleans' response timeout of 30 s.</summary>
    private static readonly TimeSpan CutTime = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData(1, 2, true)]
    [InlineData(1, 3, true)]
    [InlineData(2, 3, true)]
    [InlineData(1, 2, false)]
    [InlineData(2, 1, false)]
    [InlineData(1, 3, false)]
    [InlineData(3, 1, false)]
    [InlineData(2, 3, false)]
    [InlineData(3, 2, false)]
    public Task EveryPartitionAndGroup_ServesNewClients_WhileTheCutLasts(int from, int to, bool isBothWays) =>
        shared.RunAsync(cluster => CutAsync(cluster, from, to, isBothWays, () => Task.CompletedTask));

    [Fact]
    public Task ASiloThatRestartsDuringTheCut_JoinsAgain() =>
        shared.RunAsync(cluster => CutAsync(cluster, 3, 1, isBothWays: true, async () =>
            {
                await cluster.Node(3).TerminateAsync();
                cluster.Node(3).Start();
                await cluster.AwaitWholeAsync();
            }));

    private async Task CutAsync(TestCluster cluster, int from, int to, bool isBothWays, Func<Task> meanwhile)
    {
        Assert.SkipWhen(cluster.Network is null, "This process may not cut the network.");
        string topic = FormattableString.Invariant($"link-{from}-{to}-{isBothWays}");
        await cluster.CreateTopicAsync(topic, NewClients.Partitions);
        await KafkaAppends.AwaitBrokersAsync(cluster);
        int restarts = cluster.Nodes.Sum(node => node.OwnRestarts);

        Func<Task> heal = await cluster.Network.CutAsync(isBothWays ? [(from, to), (to, from)] : [(from, to)]);
        var cut = Stopwatch.StartNew();
        List<TimeSpan> rounds = [await UseAsync()];
        await meanwhile();
        do
        {
            rounds.Add(await UseAsync());
        } while (cut.Elapsed < CutTime);

        output.WriteLine(
            $"{topic}: the first clients took {rounds[0].TotalSeconds:0.0} s, "
                + $"and the slowest of {rounds.Count} rounds {rounds.Max().TotalSeconds:0.0} s."
        );
        await cluster.AwaitWholeAsync();
        await TestCluster.AwaitAnswerAsync(cluster.Node(from), "/health/problems", "cannot connect to broker");
        ClusterNode relay = cluster.Nodes.Single(node => node.Number != from && node.Number != to);
        await TestCluster.AwaitAnswerAsync(relay, $"/v1/brokers/{relay.Number}/safe-to-stop", "only through this one");
        await heal();
        await TestCluster.AwaitAnswerAsync(cluster.Node(from), "/health/problems", "^(?![\\s\\S]*cannot connect to broker)");
        await UseAsync();
        Assert.Equal(restarts, cluster.Nodes.Sum(node => node.OwnRestarts));

        async Task<TimeSpan> UseAsync()
        {
            var round = Stopwatch.StartNew();
            await Task.WhenAll(cluster.Nodes.Select(node => NewClients.UseEverythingAsync(node, topic)));
            RealTime.AssertUnder(ServiceLimit, round.Elapsed);
            return round.Elapsed;
        }
    }
}
