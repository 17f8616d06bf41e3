using System.Text;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Quorum.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests silos whose <c>quorum.log</c> is corrupt, old or unwritable.</summary>
[Collection(nameof(OneCluster))]
[Store(StoreKind.Quorum)]
public sealed class QuorumDamageTests(SharedCluster shared)
{
    [Fact]
    public Task OlderFile_DoesNotOutvoteAStoppedSilo_AndIsReplaced() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            (ClusterNode current, ClusterNode stale, ClusterNode behind) = (cluster.Node(1), cluster.Node(2), cluster.Node(3));
            using Traffic traffic = await Traffic.BeginAsync(cluster, "older-file", TestSeed.Next());
            byte[] older = await File.ReadAllBytesAsync(FileOf(stale), TestContext.Current.CancellationToken);
            await behind.TerminateAsync();
            await traffic.AwaitProgressAsync();
            await cluster.KillAllAsync();
            await File.WriteAllBytesAsync(FileOf(stale), older, TestContext.Current.CancellationToken);
            var watch = new LogWatch(cluster);

            stale.Start();
            behind.Start();
            await watch.AwaitAsync("This silo joins the quorum as a new member");
            await watch.AwaitAsync("Waiting for a majority of the quorum's voters");
            current.Start();

            await cluster.AwaitWholeAsync();
            Assert.Equal(older, await File.ReadAllBytesAsync(FileOf(stale) + ".damaged", TestContext.Current.CancellationToken));
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
        });

    [Fact]
    public Task CorruptRecords_MakeANewMember_ThatVotesAgain() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            ClusterNode node = cluster.Node(await cluster.Quorum.FindLeaderAsync());
            Guid before = cluster.Quorum.Voters.Single(voter => voter.Node == node.Number).Id;
            await node.KillAsync();
            string[] records = (await File.ReadAllTextAsync(FileOf(node), TestContext.Current.CancellationToken)).Split("\n\n");
            await File.WriteAllTextAsync(
                FileOf(node),
                string.Join(
                    "\n\n",
                    records.Select(
                        (record, i) => i < records.Length / 3 ? record : record.Replace("term", "tern", StringComparison.Ordinal)
                    )
                ),
                Encoding.ASCII,
                TestContext.Current.CancellationToken
            );
            var watch = new LogWatch(cluster);

            node.Start();
            await cluster.AwaitWholeAsync();

            Assert.Contains("is corrupt at record", watch.TextOf(node), StringComparison.Ordinal);
            Assert.NotEqual(before, cluster.Quorum.Voters.Single(voter => voter.Node == node.Number).Id);
        });

    [Fact]
    public Task LeaderThatCannotWriteItsFile_IsNamedByEverySilo() => shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            ClusterNode leader = cluster.Node(await cluster.Quorum.FindLeaderAsync());
            string obstacle = FileOf(leader) + ".tmp";
            File.Delete(obstacle);
            Directory.CreateDirectory(obstacle);
            File.Delete(FileOf(leader));

            await cluster.CreateTopicAsync("unwritable", 1);
            foreach (ClusterNode node in cluster.Nodes)
            {
                await TestCluster.AwaitOwnProblemAsync(node, $"Node {leader.Number} cannot write its quorum.log");
            }

            Directory.Delete(obstacle);
            await Task.WhenAll(cluster.Nodes.Select(node => TestCluster.AwaitOwnProblemAsync(node, beginning: null)));
            Assert.True(File.Exists(FileOf(leader)));
        });

    /// <summary>The limit of the restart check. It takes a minute, so it runs on request.</summary>
    [Fact(Explicit = true)]
    public Task OlderDirectory_ThatVotesWithoutTheOnlyCurrentSilo_IsNoticed_AndRecovered() =>
        shared.RunAsync(StoreKind.Quorum, async cluster =>
        {
            (ClusterNode current, ClusterNode stale, ClusterNode behind) = (cluster.Node(1), cluster.Node(2), cluster.Node(3));
            using var copy = new TemporaryDirectory();
            await behind.TerminateAsync();
            await stale.TerminateAsync();
            await SystemTool.RunAsync("cp", "-a", stale.DataDirectory, copy.Combine("data"));
            stale.Start();
            await TestCluster.AwaitInSyncAsync(stale);
            await cluster.KillAllAsync();
            await cluster.Quorum.LeaveAsync();
            stale.Wipe();
            Directory.Move(copy.Combine("data"), stale.DataDirectory);
            var watch = new LogWatch(cluster);

            stale.Start();
            behind.Start();
            await watch.AwaitAsync(stale, "Node 1 has not answered within StreamCoord:Cluster:RestartWaitMs");
            await watch.AwaitAsync(stale, "leads the quorum in term");
            current.Start();
            await watch.AwaitAsync("The quorum has lost changes");

            await cluster.KillAllAsync();
            await RecoverTool.RunAsync("--data", current.DataDirectory);
            // The other two are a majority of the old quorum, and continue it unless they find the recovered one.
            current.Start();
            await watch.AwaitAsync(current, "The leadership table is being recovered");
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
        });

    private static string FileOf(ClusterNode node) => Path.Combine(node.DataDirectory, QuorumFile.Name);
}
