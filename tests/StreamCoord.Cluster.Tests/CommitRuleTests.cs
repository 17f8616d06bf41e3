using System.Diagnostics;
using System.Net;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests commits on a majority (ADR 0046) with real silos. The simulator covers the combinations of faults.</summary>
public abstract class CommitRuleTests
{
    private readonly SharedCluster _shared;
    private readonly StoreKind _kind;

    private protected CommitRuleTests(SharedCluster shared, StoreKind kind) => (_shared, _kind) = (shared, kind);

    [Fact]
    public Task AFollowerThatCannotWrite_DelaysOnlyATopicWithKafkasRule() => _shared.RunAsync(_kind, async cluster =>
        {
            string topicId = await cluster.CreateTopicAsync("tolerant", 1);
            string strictId = await cluster.CreateTopicAsync("strict", 1, ("streamcoord.commit.rule", "in-sync"));
            await cluster.SendUntilAsync(HttpMethod.Post, "/v1/topics/strict/records:import", "record", HttpStatusCode.OK);
            await cluster.AwaitCommitRuleAsync(isMajority: true, topicId);
            ClusterNode[] leaders = [await cluster.FindLeaderAsync(topicId, 0), await cluster.FindLeaderAsync(strictId, 0)];
            await TestCluster.AwaitAnswerAsync(leaders[0], "/v1/topics/tolerant/partitions", "\"lagging_max\":1");
            await TestCluster.AwaitAnswerAsync(leaders[0], "/v1/topics/strict/partitions", "\"lagging_max\":0");
            ClusterNode slow = cluster.Nodes.Except(leaders).First();
            await AppendAsync(leaders[0], "tolerant");
            await AppendAsync(leaders[1], "strict");

            slow.DelayWrites(TimeSpan.FromMinutes(1));
            Task strict = AppendAsync(leaders[1], "strict");
            await AppendAsync(leaders[0], "tolerant");
            bool hasWaited = !strict.IsCompleted;
            int inSyncCount = (await cluster.ReadRowsAsync()).Single(row => row.TopicId == topicId).InSyncCount;
            slow.DelayWrites(TimeSpan.Zero);
            await strict;

            Assert.Equal((true, 3), (hasWaited, inSyncCount));
        });

    [Fact]
    public Task TheRule_ChangesUnderLoad_AndALeaderDiesWhileAFollowerLags() => _shared.RunAsync(_kind, async cluster =>
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "rules", TestSeed.Next());
            await cluster.SetCommitRuleAsync("in-sync");
            await cluster.AwaitCommitRuleAsync(isMajority: false);
            await traffic.AwaitProgressAsync();
            await cluster.SetCommitRuleAsync("majority");
            await cluster.AwaitCommitRuleAsync(isMajority: true, traffic.TopicId);
            ClusterNode leader = await cluster.FindLeaderAsync(traffic.TopicId, 0);
            PartitionRow row = (await cluster.ReadRowsAsync()).Single(each => each.TopicId == traffic.TopicId && each.Partition == 0);
            ClusterNode next = row
                .Replicas.Split(',')
                .Select(number => cluster.Nodes.Single(node => $"{node.Number}" == number))
                .First(node => node != leader);

            next.DelayWrites(TimeSpan.FromSeconds(1));
            long since = Stopwatch.GetTimestamp();
            await Poll.UntilAsync(() => traffic.Http.FirstAfter(0, since + (Stopwatch.Frequency / 2)) is not null);
            await leader.KillAsync();
            next.DelayWrites(TimeSpan.Zero);
            await traffic.AwaitProgressAsync();
            leader.Start();

            await traffic.CheckAsync();
            await traffic.CheckDisksAsync();
        });

    [Fact]
    public Task ALeaderWithASlowDisk_HandsOver() => _shared.RunAsync(_kind, async cluster =>
        {
            string topicId = await cluster.CreateTopicAsync("slow", 1);
            await cluster.AwaitCommitRuleAsync(isMajority: true, topicId);
            ClusterNode leader = await cluster.FindLeaderAsync(topicId, 0);
            var watch = new LogWatch(cluster);

            leader.DelayWrites(TimeSpan.FromMilliseconds(100));
            await Poll.UntilAsync(async () =>
            {
                await TestCluster.SendAsync(leader, HttpMethod.Post, "/v1/topics/slow/records:import", "record");
                return await cluster.FindLeaderAsync(topicId, 0) != leader;
            });
            leader.DelayWrites(TimeSpan.Zero);

            await watch.AwaitAsync("hands over partition 0 of topic slow, because its disk is much slower");
        });

    private static async Task AppendAsync(ClusterNode node, string topic) =>
        Assert.Equal(
            HttpStatusCode.OK,
            (await TestCluster.SendAsync(node, HttpMethod.Post, $"/v1/topics/{topic}/records:import", "record"))?.Status
        );
}

[Collection(nameof(OneCluster))]
[Store(StoreKind.Quorum)]
public sealed class QuorumCommitRuleTests(SharedCluster shared) : CommitRuleTests(shared, StoreKind.Quorum);

[Collection(nameof(OneDatabaseCluster))]
[Store(StoreKind.PostgreSql)]
public sealed class DatabaseCommitRuleTests(SharedCluster shared) : CommitRuleTests(shared, StoreKind.PostgreSql);
