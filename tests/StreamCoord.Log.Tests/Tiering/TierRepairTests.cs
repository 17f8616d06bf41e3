using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests.Tiering;

public sealed class TierRepairTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("delete", ".batches")]
    [InlineData("delete", ".page")]
    [InlineData("compact", ".batches")]
    public async Task LocalRetention_KeepsTheLastGoodCopy_UntilItIsUploadedAgain(string policy, string damaged)
    {
        await using var cluster = new TieredCluster($"cleanup.policy={policy}", "segment.bytes=700");
        TieredNode node = await UploadAsync(cluster);
        Damage(cluster, damaged);

        node.Log.Config = cluster.Config with { LocalRetentionBytes = 0 };
        await node.Log.Maintenance.MaintainAsync();
        Assert.Equal(Offset.Zero, node.Log.LocalStartOffset);
        await node.SettleAsync();

        Assert.Equal((50, 50), (node.Log.LocalStartOffset.Value, (await node.ReadAsync()).Count));
        Assert.Empty(await new TierVerifier(node.Tier, TieredCluster.Partition).RunAsync(Stop));
    }

    [Fact]
    public async Task AnObjectWithTheContentOfAnother_IsDamaged()
    {
        await using var cluster = new TieredCluster("segment.bytes=700");
        TieredNode node = await UploadAsync(cluster);
        byte[][] alike =
        [
            .. cluster
                .Shared.Objects.Where(each => each.Key.EndsWith(".batches", StringComparison.Ordinal))
                .GroupBy(each => each.Value.Length, each => each.Value)
                .First(sameSize => sameSize.Count() > 1),
        ];
        alike[1].CopyTo(alike[0], 0);

        Assert.Contains("another object", Assert.Single(await new TierVerifier(node.Tier, TieredCluster.Partition).RunAsync(Stop)));
        node.Log.Config = cluster.Config with { LocalRetentionBytes = 0 };
        await node.SettleAsync();
        Assert.Equal(50, (await node.ReadAsync()).Count);
    }

    [Fact]
    public async Task ALeaderThatLacksTheRecords_HasThemUploadedByAFollower()
    {
        await using var cluster = new TieredCluster("segment.bytes=700");
        TieredNode old = await UploadAsync(cluster);
        TieredNode leader = await (await old.ReplicateAsync(new Random(TestSeed.Next()))).LeadAsync();
        Damage(cluster, ".batches");
        Assert.Equal(RepairOutcome.Damaged, await leader.Writer.RepairAsync(0, acceptsLoss: false, Stop));

        var follower = new ReplicaRecords(Offset.Zero, (key, from, to) => ReplicaRecords.UploadFromAsync(old.Log, key, from, to, Stop));
        leader.Writer.ListFollowers = () => Task.FromResult<IReadOnlyList<ReplicaRecords>>([follower]);
        Assert.Equal(ErrorCode.KafkaStorageError, (await leader.Log.Reads.ReadAsync(Offset.Zero, 1)).Error);
        await leader.SettleAsync();

        Assert.Equal(50, (await leader.ReadAsync()).Count);
    }

    [Fact]
    public async Task DiscardingDamage_KeepsTheIntactBlocks()
    {
        await using var cluster = new TieredCluster("cleanup.policy=compact", "local.retention.bytes=0") { Options = new() };
        TieredNode node = await cluster.Add().LeadAsync();
        await node.WriteAsync(Enumerable.Range(0, 6), padding: 100_000);
        await node.SettleAsync();
        cluster.Shared.Objects.Values.Single()[300_000] ^= 1;

        Assert.Equal(RepairOutcome.Discarded, await node.Writer.RepairAsync(0, acceptsLoss: true, Stop));

        Assert.Equal([0, 1, 4, 5], (await node.ReadAsync()).Select(each => each.Offset));
    }

    [Fact]
    public async Task ADamagedSegment_IsServedFromTheTier()
    {
        await using var cluster = new TieredCluster("segment.bytes=700");
        TieredNode node = await UploadAsync(cluster);
        string file = node.Disk.Find($"{0:D20}.log")[0];
        byte[] content = node.Disk.Read(file);
        content[70] ^= 1;
        node.Disk.Overwrite(file, content);

        Assert.Equal(50, (await node.ReadAsync()).Count);
    }

    [Fact]
    public async Task ATombstone_OutlastsItsValueOnTheDisk()
    {
        await using var cluster = new TieredCluster(
            "cleanup.policy=compact",
            "delete.retention.ms=30000",
            "local.retention.ms=120000",
            "min.cleanable.dirty.ratio=0"
        );
        TieredNode node = await cluster.Add().LeadAsync();
        await node.Log.Appends.AppendAsync(TestRecord.Batch(new TestRecord("gone", "value", cluster.NowMs)), RequiredAcks.All);
        await node.Log.Appends.AppendAsync(TestRecord.Batch(new TestRecord("gone", null, cluster.NowMs)), RequiredAcks.All);
        bool HasTombstone(List<(long Offset, TestRecord Record)> read) => read.Exists(each => each.Offset == 1);

        while (node.Log.LocalStartOffset.Value < 2)
        {
            await PassAsync(seconds: 20);
        }
        await PassAsync(seconds: 1);
        await PassAsync(seconds: 20);
        Assert.True(HasTombstone(await node.ReadAsync()));
        await PassAsync(seconds: 20);
        Assert.False(HasTombstone(await node.ReadAsync()));

        async Task PassAsync(int seconds)
        {
            cluster.Time.Advance(TimeSpan.FromSeconds(seconds));
            await node.WriteAsync([0]);
            await node.SettleAsync();
            await node.Writer.RewriteAsync(Stop);
        }
    }

    [Fact]
    public async Task AFullStore_IsEmptiedByRetention_AndAnIdleOneGetsNoRequest()
    {
        await using var cluster = new TieredCluster("local.retention.bytes=0");
        TieredNode before = await UploadAsync(cluster);
        TieredNode node = await cluster.Add(before.Disk.Crash(new Random(TestSeed.Next()))).LeadAsync();
        node.Link.IsBucketFull = true;

        await node.Log.Maintenance.DeleteRecordsAsync(new(5));
        await node.SettleAsync();
        await node.SweepAsync();
        Assert.Equal(
            (9, 45),
            (cluster.Shared.Objects.Keys.Count(key => Path.GetExtension(key) == ".batches"), (await node.ReadAsync()).Count)
        );

        await node.SettleAsync();
        int requests = node.Link.Requests;
        cluster.Time.Advance(TimeSpan.FromHours(1));
        await node.SettleAsync();
        await node.SweepAsync();
        Assert.NotNull(await node.Tier.FindProducersAsync(node.Writer.Manifest, Stop));
        Assert.Equal(requests, node.Link.Requests);
    }

    private static void Damage(TieredCluster cluster, string extension) =>
        cluster.Shared.Objects.Where(each => Path.GetExtension(each.Key) == extension).MinBy(each => each.Key).Value[30] ^= 1;

    private static async Task<TieredNode> UploadAsync(TieredCluster cluster)
    {
        TieredNode node = await cluster.Add().LeadAsync();
        await node.WriteAsync(Enumerable.Range(0, 50));
        cluster.Time.Advance(TimeSpan.FromSeconds(1));
        await node.SettleAsync();
        return node;
    }
}
