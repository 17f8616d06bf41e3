using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests silos that return under other ports and host names.</summary>
[Store(StoreKind.Quorum)]
public sealed class AddressChangeTests(PostgreSqlServer server)
{
    [Fact]
    public async Task Quorum_FollowsOneSilo_AndThenAll_ToNewPortsAndNames()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(server, StoreKind.Quorum);
        try
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "moved", TestSeed.Next());
            Guid[] voters = [.. cluster.Quorum.Voters.Select(voter => voter.Id)];
            string[] addresses = [.. cluster.Quorum.Voters.Select(voter => voter.Address)];

            // The other silos still list the old port.
            ClusterNode first = cluster.Node(await cluster.Quorum.FindLeaderAsync());
            await first.KillAsync();
            addresses[first.Number - 1] = QuorumAddresses.Choose(1);
            Start(first, addresses);
            await cluster.AwaitWholeAsync();
            Assert.Equal(addresses, cluster.Quorum.Voters.Select(voter => voter.Address));

            await cluster.KillAllAsync();
            int[] ports = QuorumAddresses.ChoosePorts(TestCluster.NodeCount);
            Array.ForEach([.. cluster.Nodes], node => Start(node, ports.Select(port => $"localhost:{port}")));
            await cluster.AwaitWholeAsync();

            Assert.Equal(
                voters.Zip(ports, (id, port) => (id, $"127.0.0.1:{port}")),
                cluster.Quorum.Voters.Select(voter => (voter.Id, voter.Address))
            );
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    private static void Start(ClusterNode node, IEnumerable<string> addresses)
    {
        node.Options =
        [
            .. node.Options.Select((option, i) => i > 0 && node.Options[i - 1] == "--cluster" ? string.Join(',', addresses) : option),
        ];
        node.Start();
    }
}
