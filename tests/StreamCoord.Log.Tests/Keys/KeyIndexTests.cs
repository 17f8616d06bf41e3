using StreamCoord.Log.Tests.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests.Keys;

public sealed class KeyIndexTests
{
    private static readonly LogConfig Indexed = LogConfig.Default with { IndexesKeys = true };

    [Fact]
    public async Task ExistingRecords_AreIndexed_AndTheFilesGoWithTheSetting()
    {
        await using LogHarness harness = await LogHarness.StartAsync(options: KeyedLog.SmallTables());
        await harness.Log.FillAsync(200, keys: 50);

        harness.Log.Config = Indexed;
        await harness.Log.SettleAsync();

        Assert.Equal([(7, "7"), (57, "57"), (107, "107"), (157, "157")], await harness.Log.HistoryAsync("k7"));
        Assert.InRange(harness.Simulated.Find(".keys").Count, 1, 9);
        Assert.Equal((0, 200), await harness.Log.Keys.DescribeAsync() is var index ? (index.LagOffsets, index.Entries) : default);

        harness.Log.Config = LogConfig.Default;
        await harness.Log.SettleAsync();
        await harness.Log.Maintenance.MaintainAsync();
        Assert.Empty(harness.Simulated.Find(".keys"));
    }

    [Fact]
    public async Task AKeyWithManyRecords_IsReadInBothDirections_AndAtATime()
    {
        await using LogHarness harness = await KeyedLog.StartAsync(KeyedLog.SmallTables(entries: 300));
        for (int i = 0; i < 1_000; i += 10)
        {
            await harness.Log.PutAsync(Enumerable.Range(i, 10).Select(n => new Keyed(n % 2 == 0 ? "" : $"k{n}", $"{n}", TimestampMs: n)));
        }
        await harness.Log.SettleAsync();
        IEnumerable<long> even = Enumerable.Range(0, 500).Select(n => 2L * n);

        Assert.Equal(even, (await harness.Log.HistoryAsync("")).Select(each => each.Offset));
        Assert.Equal(even.Reverse(), (await harness.Log.HistoryAsync("", isNewestFirst: true)).Select(each => each.Offset));
        Assert.Equal((122, "122"), await harness.Log.LatestAsync("", atMs: 123));
        Assert.Null(await harness.Log.LatestAsync("k5", atMs: 4));
    }

    [Fact]
    public async Task AReply_IsBounded_AndSaysWhereToResume()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        string large = new('x', 600_000);
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => harness.Log.PutAsync(new Keyed("a", large))));

        KeysReply reply = await harness.Log.AskAsync(new(KeyedLog.Bytes("a")), KeyQuery.Latest(KeyedLog.Bytes("a")));

        Assert.Equal([(2, 2L), (0, 2L)], reply.Results.Select(each => (TestRecord.Decode(each.Batches).Count, each.Resume?.Value)));
    }

    [Fact]
    public async Task ARead_WaitsForAWriteThatWasAcknowledgedBeforeItsCommit()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        harness.Log.Replication.CommitLimit = Offset.Zero;
        await harness.Log.Appends.AppendAsync(KeyedLog.Batch(new(), new Keyed("a", "1")), RequiredAcks.Leader);

        Task<(long, string?)?> reading = harness.Log.LatestAsync("a");
        await harness.Io.Reads.RunAsync(() => { });
        harness.Log.Replication.CommitLimit = new(1);

        Assert.Equal((0, "1"), await reading);
    }

    [Theory]
    [InlineData("missing")]
    [InlineData("block")]
    [InlineData("footer")]
    public async Task ADamagedRun_IsRebuilt(string damage)
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        await harness.Log.FillAsync(30, keys: 30);
        await harness.Log.Files.CloseAsync();
        string path = harness.Simulated.Find(".keys").Order(StringComparer.Ordinal).First();
        if (damage == "missing")
        {
            harness.Disk.Delete(path);
        }
        else
        {
            harness.Simulated.FlipBit(path, damage == "block" ? 3 : harness.Simulated.Read(path).Length - 6, 1);
        }

        AppendReply first = await harness.Log.PutAsync(new Keyed("k1", "x", "key-absent"));
        await harness.Log.SettleAsync();

        Assert.Equal(damage == "block" ? ErrorCode.OffsetNotAvailable : ErrorCode.PolicyViolation, first.Error);
        Assert.Equal((1, "1"), await harness.Log.LatestAsync("k1"));
    }

    [Fact]
    public async Task ARunOfAnotherHistory_IsNotUsed()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        await harness.Log.FillAsync(5, keys: 5);
        string path = Assert.Single(harness.Simulated.Find(".keys"));
        byte[] stale = harness.Simulated.Read(path);
        await harness.Log.Replication.TruncateAsync(new(2));
        await harness.LeadAsync();
        await harness.Log.PutAsync(new("other", "2"), new("other", "3"));
        await harness.Log.SettleAsync();
        await harness.Log.Files.CloseAsync();
        using (Storage.ILogFile file = harness.Disk.Open(path))
        {
            file.Write(stale, 0);
        }

        Assert.Equal((3, "3"), await harness.Log.LatestAsync("other"));
    }

    [Fact]
    public async Task ADamagedLog_GivesNoAnswerInsteadOfAnOldOne()
    {
        await using LogHarness harness = await KeyedLog.StartAsync(null, ("segment.bytes", "100"));
        await harness.Log.FillAsync(6, keys: 2);
        harness.Simulated.FlipBit(harness.Simulated.Find("00003.log")[0], 65, 1);
        KeyQuery history = new(KeyedLog.Bytes("k1"));

        Assert.Equal(ErrorCode.CorruptMessage, (await harness.Log.AskAsync(history)).Error);

        await harness.Log.Files.CloseAsync();
        harness.Disk.Delete(harness.Simulated.Find(".keys")[0]);
        Assert.Equal(ErrorCode.OffsetNotAvailable, (await harness.Log.AskAsync(history)).Error);
        await harness.Log.SettleAsync();
        Assert.Contains("Offsets 3 up to 4 are damaged", harness.Log.Keys.Obstacle, StringComparison.Ordinal);
        Assert.Null((await harness.Log.PutAsync(new Keyed("k1", "6"))).Message);

        await harness.Log.Maintenance.DeleteRecordsAsync(new(4));
        await harness.Log.Maintenance.MaintainAsync();
        await harness.Log.SettleAsync();
        Assert.Equal([(5, "5"), (6, "6")], await harness.Log.HistoryAsync("k1"));
    }

    [Theory]
    [InlineData("cleanup.policy", "compact")]
    [InlineData("retention.bytes", "1000")]
    public async Task TheIndex_ShrinksWithTheLog(string name, string value)
    {
        await using LogHarness harness = await KeyedLog.StartAsync(null, (name, value), ("segment.bytes", "500"));
        await harness.Log.FillAsync(300, keys: 3);

        await harness.Log.Maintenance.MaintainAsync();
        await harness.Log.SettleAsync();

        Assert.InRange((await harness.Log.Keys.DescribeAsync()).Entries, 3, 45);
        Assert.Equal(
            (await harness.ReadAllAsync()).Where(each => each.Record.Key == "k1").Select(each => (each.Offset, each.Record.Value)),
            await harness.Log.HistoryAsync("k1")
        );
    }

    [Fact]
    public async Task AFollower_KeepsTheIndex_SoThatItCanLeadAtOnce()
    {
        await using LogHarness leader = await KeyedLog.StartAsync();
        await using LogHarness follower = await LogHarness.StartFollowerAsync(("streamcoord.key.index", "true"));
        await leader.Log.FillAsync(10, keys: 10);
        foreach (ReplicaBatch batch in await leader.ReadBatchesAsync(Offset.Zero))
        {
            await follower.Log.Follower.FollowAsync(new FollowedChange { Batches = batch.Bytes, MustFlush = true });
        }
        await follower.Log.SettleAsync();
        (follower.Log.Replication.CommitLimit, long readBytes) = (new(10), follower.Simulated.ReadBytes);

        Assert.Null(await follower.Log.LatestAsync("unknown"));
        Assert.Equal(readBytes, follower.Simulated.ReadBytes);
        Assert.Equal((3, "3"), await follower.Log.LatestAsync("k3"));
    }

    [Fact]
    public async Task RecordsInTheTier_AreIndexedByANewReplica_AndDecideConditions()
    {
        await using var cluster = new TieredCluster("local.retention.bytes=0", "retention.ms=-1", "streamcoord.key.index=true");
        TieredNode first = await cluster.Add().LeadAsync();
        await first.Log.PutAsync(new("cold", "0"), new("read", "1"));
        await first.Log.ProduceAsync((7, 0, true), new("cold", "aborted"));
        await first.Log.EndAsync(7, isCommit: false);
        await first.SettleAsync();
        await first.WriteAsync([4]);
        TieredNode node = await (await first.ReplicateAsync(new Random(1))).LeadAsync();
        await node.Log.SettleAsync();
        Assert.Equal(4, node.Log.LocalStartOffset.Value);

        Assert.Equal((1, "1"), await node.Log.LatestAsync("read"));
        Assert.Null((await node.Log.PutAsync(new Keyed("read", "x", "key-offset=1"))).Message);
        AppendReply reply = await node.Log.PutAsync(new Keyed("cold", "x", "key-absent"));
        Assert.Equal(ErrorCode.OffsetNotAvailable, reply.Error);
        while (reply.Error == ErrorCode.OffsetNotAvailable)
        {
            reply = await node.Log.PutAsync(new Keyed("cold", "x", "key-absent"));
        }
        Assert.Equal(Offset.Zero, reply.Conflicts!.Single().Current);
    }
}
