using System.Net;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests seven silos with five voters under client load. They are too many for a small machine, so they run on request.</summary>
[Store(StoreKind.Quorum)]
public sealed class LargeClusterTests(PostgreSqlServer server, ITestOutputHelper output)
{
    private static readonly TimeSpan StartLimit = 3 * TestCluster.WholeLimit;

    [Fact(Explicit = true)]
    public async Task SevenSilos_SurviveASplitOfTheirFiveVoters_AndTheLossAndReplacementOfTwo()
    {
        await using TestCluster cluster = await TestCluster.StartWithNetworkAsync(
            server,
            StoreKind.Quorum,
            "--StreamCoord:Cluster:Voters=5"
        );
        Assert.SkipWhen(cluster.Network is null, "Splitting the network needs root.");
        try
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "seven", TestSeed.Next());
            for (int number = 4; number <= 7; number++)
            {
                await cluster.Network.AddAsync(number);
                cluster.Add(number);
                cluster.VoterCount = Math.Min(number, 5);
                await cluster.AwaitWholeAsync(StartLimit);
            }

            await SplitAsync(cluster, traffic);
            await ReplaceVotersAsync(cluster, traffic);

            await traffic.CheckAsync();
            Assert.DoesNotContain("Fatal error", string.Concat(cluster.Nodes.Select(node => node.Output)), StringComparison.Ordinal);
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    // Nodes 1 to 3 have the replicas. The smaller side has the Raft leader and one of them, and with the observers more silos.
    private async Task SplitAsync(TestCluster cluster, Traffic traffic)
    {
        int leader = await cluster.Quorum.FindLeaderAsync();
        int[] few = [leader, leader <= 3 ? 4 : 1, 6, 7];
        int[] others = [.. Enumerable.Range(1, 7).Except(few)];
        var watch = new LogWatch(cluster);

        Func<Task> heal = await cluster.Network!.CutAsync([
            .. few.SelectMany(one => others.SelectMany(other => new[] { (one, other), (other, one) })),
        ]);
        await Task.WhenAll(few.Select(number => watch.AwaitAsync($"Declared node {number} at")));
        output.WriteLine($"The side with three voters writes {(await traffic.AwaitProgressAsync()).TotalMilliseconds:0} ms later.");
        await heal();

        await Task.WhenAll(few.Select(number => watch.AwaitAsync(cluster.Node(number), "The silo restarts.")));
        await cluster.AwaitWholeAsync(StartLimit);
        Assert.All(others, number => Assert.Equal((0, 0), watch.ExitsAndRestartsOf(cluster.Node(number))));
    }

    private static async Task ReplaceVotersAsync(TestCluster cluster, Traffic traffic)
    {
        await Task.WhenAll(cluster.Node(4).KillAsync(), cluster.Node(5).KillAsync());
        foreach ((int dead, int next) in new[] { (4, 6), (5, 7) })
        {
            await cluster.SendUntilAsync(HttpMethod.Put, $"/v1/quorum/voters/{next}", null, HttpStatusCode.OK);
            await cluster.SendUntilAsync(HttpMethod.Delete, $"/v1/quorum/voters/{dead}", null, HttpStatusCode.OK);
            await traffic.AwaitProgressAsync();
        }
        cluster.StartAll();
        await cluster.AwaitWholeAsync(StartLimit);
        Assert.Equal([1, 2, 3, 6, 7], cluster.Quorum.Voters.Select(voter => voter.Node));

        // A running voter, which is the leader, gives its vote to a node that has returned as an observer.
        int leader = await cluster.Quorum.FindLeaderAsync();
        await cluster.SendUntilAsync(HttpMethod.Put, "/v1/quorum/voters/4", null, HttpStatusCode.OK);
        await cluster.SendUntilAsync(HttpMethod.Delete, $"/v1/quorum/voters/{leader}", null, HttpStatusCode.OK);
        await traffic.AwaitProgressAsync();
        await cluster.AwaitWholeAsync();
        Assert.DoesNotContain(cluster.Quorum.Voters, voter => voter.Node == leader);
    }
}
