using System.Diagnostics;
using System.Net;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests a machine that is restored from a snapshot while the whole cluster is down.</summary>
[Collection(nameof(OneCluster))]
public sealed class RollBackTests(SharedCluster shared)
{
    [Fact]
    public Task ARestoredLeader_ThatStartsFirst_LosesNothingAndIsRefilled() =>
        RunAsync(shared, TestCluster.SelectedStore ?? StoreKind.Quorum, isMajority: true);

    /// <summary>Only the last two to stop have every record, and each of them could be the one whose disk was restored.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task AfterPlannedStops_TwoSilosServe_WithoutTheThird(int missing) =>
        shared.RunAsync(async cluster =>
        {
            foreach (ClusterNode node in cluster.Nodes.Reverse())
            {
                await node.TerminateAsync();
                await (node.Number == 3 ? WriteAsync(cluster, $"without-3-before-{missing}") : Task.CompletedTask);
            }

            Array.ForEach([.. cluster.Nodes.Where(node => node.Number != missing)], node => node.Start());

            await cluster.SendUntilAsync(HttpMethod.Get, $"/v1/znodes/without-3-before-{missing}", null, HttpStatusCode.OK);
            await WriteAsync(cluster, $"without-{missing}");
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
        });

    internal static Task RunAsync(SharedCluster shared, StoreKind store, bool isMajority) => shared.RunAsync(store, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, isMajority ? "restored" : "restored-in-sync", TestSeed.Next());
            if (!isMajority)
            {
                await cluster.SetCommitRuleAsync("in-sync");
                await cluster.AwaitCommitRuleAsync(isMajority: false);
            }
            ClusterNode restored = await cluster.FindLeaderAsync(TestCluster.TreeTopicId, 0);
            ClusterNode[] others = [.. cluster.Nodes.Where(node => node != restored)];
            string pair = await CreateTopicWithTwoReplicasAsync(cluster, restored, others[1]);
            using var snapshot = DiskSnapshot.Take(restored);
            // A creation also changes the quorum's file.
            await cluster.CreateTopicAsync($"created-after-the-snapshot-{isMajority}", 1);
            await AppendToPairAsync(cluster);
            await traffic.AwaitProgressAsync();
            // A silo that lacks only the last second's records looks as if they had been on their way to it.
            for (long since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since).TotalSeconds < 2; )
            {
                await traffic.AwaitProgressAsync();
            }
            await cluster.KillAllAsync();
            int loggedBefore = restored.Output.Length;

            snapshot.Restore();
            restored.Start();
            others[0].Start();
            if (store == StoreKind.Quorum)
            {
                await AwaitLogAsync(others[0], $"Waiting for node {others[1].Number}, which may have the only copy");
            }
            else if (isMajority)
            {
                // A stored high watermark may give the older copy of the tree away. The two then cannot start without the third.
                await AwaitLogAsync(restored, $"Node {restored.Number} has restarted, and waits for node {others[1].Number} to compare");
            }
            else
            {
                // The two serve alone once Orleans stops waiting for the third, which takes half a minute.
                string waiting = $"Node {restored.Number} has restarted, and waits for node {others[1].Number} .* leads 1 partition";
                await TestCluster.AwaitAnswerAsync(others[0], "/health/ready", "ready");
                await TestCluster.AwaitAnswerAsync(restored, "/health/problems", waiting);
                await TestCluster.AwaitAnswerAsync(others[0], "/v1/overview", waiting);
            }
            others[1].Start();

            await cluster.AwaitWholeAsync();
            await traffic.AwaitProgressAsync();
            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
            // Over PostgreSQL, the other running silo may claim every partition that it has. It has no replica of the pair.
            // The log has the topic's id if the tree was not yet available.
            IEnumerable<string> ids = (await cluster.ReadRowsAsync()).Where(row => row.ReplicaCount == 2).Select(row => row.TopicId);
            string topic = store == StoreKind.Quorum ? "__znodes" : $"(pair|{string.Join('|', ids)})";
            Assert.Matches($"of topic {topic} .* restored from an older copy", restored.Output[loggedBefore..]);
            await cluster.SendUntilAsync(HttpMethod.Delete, pair, null, HttpStatusCode.NoContent, HttpStatusCode.NotFound);
            await (isMajority ? Task.CompletedTask : cluster.SetCommitRuleAsync("majority"));
        });

    internal static Task AwaitLogAsync(ClusterNode node, string text) =>
        Poll.ForAsync(
            () => Task.FromResult(node.Output),
            log => log.Contains(text, StringComparison.Ordinal),
            TestCluster.WholeLimit,
            text: $"node {node.Number} logs '{text}'"
        );

    // Returns the topic's path.
    private static async Task<string> CreateTopicWithTwoReplicasAsync(TestCluster cluster, ClusterNode leader, ClusterNode follower)
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = leader.Kafka })
            .SetLogHandler((_, _) => { })
            .Build();
        await admin.CreateTopicsAsync([
            new TopicSpecification
            {
                Name = "pair",
                NumPartitions = 1,
                ReplicasAssignments = new() { [0] = [leader.Number, follower.Number] },
            },
        ]);
        await AppendToPairAsync(cluster);
        return $"{await cluster.FindClusterPathAsync()}/topics/pair";
    }

    private static Task<HttpAnswer> AppendToPairAsync(TestCluster cluster) =>
        cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/pair/records:import", "record", HttpStatusCode.OK);

    private static Task<HttpAnswer> WriteAsync(TestCluster cluster, string name) =>
        cluster.SendUntilAsync(HttpMethod.Post, $"/v1/znodes/{name}", "", HttpStatusCode.Created, HttpStatusCode.Conflict);
}
