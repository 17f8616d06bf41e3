using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests.Keys;

public sealed class ConditionTests
{
    [Theory]
    [InlineData("a", "key-offset=2", null)]
    [InlineData("a", "key-offset=0", 2L)]
    [InlineData("a", "key-absent", 2L)]
    [InlineData("deleted", "key-absent", null)]
    [InlineData("deleted", "key-offset=3", null)]
    [InlineData("deleted", "key-offset=1", 3L)]
    [InlineData("new", "key-absent", null)]
    [InlineData("new", "key-offset=2", -1L)]
    [InlineData(null, "next-offset=4", null)]
    [InlineData("a", "next-offset=3", 4L)]
    public async Task ACondition_Holds_OrNamesTheCurrentOffset_ThoughAllKeysCollide(string? key, string condition, long? current)
    {
        await using LogHarness harness = await KeyedLog.StartAsync(KeyedLog.SmallTables(hashMask: 0));
        await harness.Log.PutAsync(new("a", "1"), new("deleted", "1"), new("a", "2"), new("deleted", null));

        AppendReply reply = await harness.Log.PutAsync(new Keyed(key, "x", condition));

        Assert.Equal(current is null ? ErrorCode.None : ErrorCode.PolicyViolation, reply.Error);
        Assert.Equal(current, reply.Conflicts?.Single().Current.Value);
        Assert.Equal(current is null ? 5 : 4, harness.Log.EndOffset.Value);
    }

    [Theory]
    [InlineData("a", "")]
    [InlineData("a", "key-offset=")]
    [InlineData("a", "key-offset=-1")]
    [InlineData("a", "key-offset=1\0")]
    [InlineData("a", "next-offset=99999999999999999999")]
    [InlineData(null, "key-absent")]
    public async Task AMalformedCondition_IsRefused_WithItsRecord(string? key, string condition)
    {
        await using LogHarness harness = await KeyedLog.StartAsync();

        AppendReply reply = await harness.Log.PutAsync(new("b", "1"), new(key, "x", condition));

        Assert.Equal((ErrorCode.InvalidRecord, 0), (reply.Error, harness.Log.EndOffset.Value));
        Assert.StartsWith("Record 1 of the batch has the", reply.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, ConditionHandling.IfIndexed, ErrorCode.InvalidRecord)]
    [InlineData(false, ConditionHandling.Ignored, ErrorCode.None)]
    [InlineData(false, ConditionHandling.Required, ErrorCode.InvalidRequest)]
    [InlineData(true, ConditionHandling.Required, ErrorCode.PolicyViolation)]
    [InlineData(true, ConditionHandling.Ignored, ErrorCode.None)]
    public async Task TheHeader_IsInterpreted_OnlyWhereItIsMeantTo(bool isIndexed, ConditionHandling handling, ErrorCode expected)
    {
        await using LogHarness harness = await (isIndexed ? KeyedLog.StartAsync() : LogHarness.StartAsync());
        var request = new AppendRequest(KeyedLog.Batch(new(), new Keyed("a", "1", "key-offset=7")), RequiredAcks.All);

        Assert.Equal(
            expected,
            (await harness.Log.Appends.AppendInEpochAsync(request with { Conditions = handling }, harness.Log.Epoch)).Error
        );
    }

    [Fact]
    public async Task ABatch_IsRefusedWhole_AndItsRecordsSeeTheEarlierOnes()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        await harness.Log.PutAsync(new Keyed("a", "0"));

        AppendReply refused = await harness.Log.PutAsync(
            new("a", "1", "key-offset=0"),
            new("a", "2", "key-offset=0"),
            new("b", "1", "key-offset=0"),
            new("c", "1", "next-offset=1")
        );
        AppendReply accepted = await harness.Log.PutAsync(
            new("a", "1", "key-offset=0"),
            new("a", null, "key-offset=1"),
            new("a", "3", "key-absent")
        );

        Assert.Equal([(1, true), (2, false), (3, true)], refused.Conflicts!.Select(each => (each.RecordIndex, each.IsWithinBatch)));
        Assert.Equal((1, 3), (accepted.BaseOffset.Value, accepted.LastOffset.Value));
    }

    [Fact]
    public async Task OfCompetingWritersInOneGroup_OneWins()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        Task<AppendReply>[] writes;
        using (await AppendThread.HoldAsync(harness))
        {
            writes = [.. Enumerable.Range(0, 20).Select(i => harness.Log.PutAsync(new Keyed($"k{i % 2}", $"{i}", "key-absent")))];
        }

        AppendReply[] replies = await Task.WhenAll(writes);

        Assert.Equal([0, 1], replies[..2].Select(reply => reply.BaseOffset.Value));
        Assert.All(replies.Index().Skip(2), each => Assert.Equal(each.Index % 2, each.Item.Conflicts!.Single().Current.Value));
    }

    [Fact]
    public async Task AProducersRetry_IsADuplicate_AndARefusalLeavesItsSequence()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        await harness.Log.ProduceAsync((7, 0, false), new("a", "1", "key-absent"));
        await harness.CrashAsync(new Random(1));

        AppendReply retried = await harness.Log.ProduceAsync((7, 0, false), new("a", "1", "key-absent"));
        AppendReply stale = await harness.Log.ProduceAsync((7, 1, false), new("a", "2", "key-absent"));
        AppendReply next = await harness.Log.ProduceAsync((7, 1, false), new("a", "2", "key-offset=0"));

        Assert.Equal((0, ErrorCode.PolicyViolation, 1), (retried.BaseOffset.Value, stale.Error, next.BaseOffset.Value));
    }

    [Fact]
    public async Task AConflict_IsReportedOnlyOnceItsReasonIsCommitted()
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        harness.Log.Replication.CommitLimit = Offset.Zero;
        Task<AppendReply> first = harness.Log.PutAsync(new Keyed("a", "1"));
        Task<AppendReply> second = harness.Log.PutAsync(new Keyed("a", "2", "key-absent"));
        await harness.Log.Appends.AppendAsync(KeyedLog.Batch(new(), new Keyed("b", "1")), RequiredAcks.None);

        harness.Log.Replication.EndEpoch(ErrorCode.NotLeaderOrFollower, "Deposed.");

        Assert.All(await Task.WhenAll(first, second), reply => Assert.Equal(ErrorCode.NotLeaderOrFollower, reply.Error));
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 0)]
    public async Task AnOpenTransaction_CountsForItsProducer_AndOthersRetry(bool isCommit, long last)
    {
        await using LogHarness harness = await KeyedLog.StartAsync();
        PartitionLog log = harness.Log;
        await log.PutAsync(new Keyed("a", "0"));
        await log.ProduceAsync((7, 0, true), new("a", "1", "key-offset=0"));

        Assert.Null((await log.ProduceAsync((7, 1, true), new("a", "2", "key-offset=1"))).Message);
        Assert.Equal(ErrorCode.ConcurrentTransactions, (await log.PutAsync(new Keyed("a", "x", "key-offset=0"))).Error);
        Assert.Null((await log.PutAsync(new Keyed("b", "3", "key-absent"))).Message);
        Assert.Equal(((0, "0"), (3, "3")), (await log.LatestAsync("a"), await log.LatestAsync("b")));

        await log.EndAsync(7, isCommit);

        Assert.Equal((last, $"{last}"), await log.LatestAsync("a"));
        Assert.Null((await log.PutAsync(new Keyed("a", "x", $"key-offset={last}"))).Message);
    }

    /// <summary>Occupies the only append thread, so that the next appends form one group.</summary>
    private sealed class AppendThread : IDisposable
    {
        private readonly TaskCompletionSource _released = new();

        public static async Task<AppendThread> HoldAsync(LogHarness harness)
        {
            var (thread, isHeld) = (new AppendThread(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            _ = harness.Io.Appends.RunAsync(() =>
            {
                isHeld.SetResult();
                thread._released.Task.Wait();
            });
            await isHeld.Task;
            return thread;
        }

        public void Dispose() => _released.SetResult();
    }
}
