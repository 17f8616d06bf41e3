using System.Text;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>Reads by key on a silo see acknowledged transactions, and need the index.</summary>
public sealed class KeyReadsTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly byte[] Key = [1];
    private static readonly KeysRequest Latest = new([KeyQuery.Latest(Key)]);

    [Fact]
    public async Task ARead_PassesOverARunningTransaction_AndWaitsForTheMarkerOfACommittedOne()
    {
        var gate = new MarkerGate();
        await using TreeSilo silo = await StartAsync(gate, hasIndex: true);
        IPartitionKeysGrain keys = silo.Grains.GetGrain<IPartitionKeysGrain>(Partition.ToString());
        var client = new TransactionClient(silo.Services, "x", raisesEpoch: false) { Key = Key };
        Assert.Equal(ErrorCode.None, await client.InitAsync());
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partition, "written"));

        Assert.Null(ValueOf(await keys.ReadKeys(Latest)));
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
        gate.OpenAfterNextDescribe();

        Assert.Equal("written", ValueOf(await keys.ReadKeys(Latest)));
    }

    [Fact]
    public async Task AnotherPartitionsClaim_AfterAFailedWrite_IsAnsweredInANewEpoch()
    {
        await using TreeSilo silo = await StartAsync(new MarkerGate(), hasIndex: true);
        IPartitionGrain partition = silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString());
        LeaderEpoch before = (await partition.Describe()).LeaderEpoch;
        using var builder = new RecordBatchBuilder();
        builder.Append(900_000_000_000, Key, new byte[100_000]);
        silo.Disk.CapacityBytes = silo.Disk.UsedBytes + 50_000;
        Assert.Equal(ErrorCode.KafkaStorageError, (await partition.Append(new(builder.Build(), RequiredAcks.All))).Error);
        silo.Disk.CapacityBytes = long.MaxValue;

        KeysReply reply = await partition.AsReference<IPartitionKeysGrain>().ReadKeys(Latest with { Claimant = 1 });

        Assert.Null(ValueOf(reply));
        Assert.True((await partition.Describe()).LeaderEpoch > before);
    }

    [Fact]
    public async Task ATopicWithoutTheIndex_RefusesReadsAndRequiredConditions()
    {
        await using TreeSilo silo = await StartAsync(new MarkerGate(), hasIndex: false);
        IPartitionGrain partition = silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString());
        using var builder = new RecordBatchBuilder();
        builder.Append(900_000_000_000, Key, Key, [new RecordHeader(AppendCondition.HeaderName, "key-offset=7"u8.ToArray())]);
        var append = new AppendRequest(builder.Build(), RequiredAcks.All);

        KeysReply read = await silo.Grains.GetGrain<IPartitionKeysGrain>(Partition.ToString()).ReadKeys(Latest);
        AppendReply required = await partition.Append(append with { Conditions = ConditionHandling.Required });
        AppendReply plain = await partition.Append(append);

        Assert.Equal((ErrorCode.InvalidRequest, ErrorCode.InvalidRequest), (read.Error, required.Error));
        Assert.All([read.Message, required.Message], message => Assert.Contains(TopicConfigs.KeyIndex, message, StringComparison.Ordinal));
        Assert.Equal((ErrorCode.None, Offset.Zero), (plain.Error, plain.BaseOffset));
    }

    [Fact]
    public async Task AConditionThatCannotBeChecked_IsRefused_UnlessItIsInADeadLetter()
    {
        await using TreeSilo silo = await StartAsync(new MarkerGate(), hasIndex: null);
        IPartitionGrain partition = silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString());
        RecordHeader condition = new(AppendCondition.HeaderName, "key-absent"u8.ToArray());

        AppendReply refused = await AppendAsync(condition);
        Assert.Equal((ErrorCode.InvalidRecord, 1), (refused.Error, refused.InvalidRecordIndex));
        Assert.Null((await AppendAsync(condition, new($"{QueueHeaders.DeadLetter}topic", "origin"u8.ToArray()))).Message);

        async Task<AppendReply> AppendAsync(params RecordHeader[] headers)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(900_000_000_000, Key, Key);
            builder.Append(900_000_000_000, Key, Key, headers);
            return await partition.Append(new(builder.Build(), RequiredAcks.All));
        }
    }

    private static string? ValueOf(KeysReply reply)
    {
        Assert.Null(reply.Message);
        if (reply.Results[0].Batches.IsEmpty)
        {
            return null;
        }
        using var records = new RecordCursor(reply.Results[0].Batches);
        Assert.True(records.MoveNext(out RecordSlice record));
        return Encoding.UTF8.GetString(record.Value!.Value.Span);
    }

    private static async Task<TreeSilo> StartAsync(MarkerGate gate, bool? hasIndex)
    {
        TreeSilo started = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Silo = silo =>
                    silo.AddBrokers()
                        .AddGroups(new GroupOptions())
                        .AddTransactions(new TransactionOptions { StatePartitions = 1 })
                        .AddIncomingGrainCallFilter(gate),
            }
        );
        Dictionary<string, string> configs = hasIndex is { } isOn ? new() { [TopicConfigs.KeyIndex] = isOn ? "true" : "false" } : [];
        Assert.Null((await started.Grains.GetGrain<ITopicGrain>(Partition.Topic).Create(new(1, null, configs, false))).Message);
        return started;
    }
}
