using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tests.Clocks;

/// <summary>Tests wall clock steps on a running silo.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ClockStepTests : IAsyncDisposable
{
    private const int LifeMs = 1_800_000;

    private readonly SettableClock _clock = new(TimeProvider.System);
    private TreeSilo? _silo;

    private TreeSilo Silo => _silo!;

    [Theory]
    [InlineData(1)]
    [InlineData(3_600)]
    [InlineData(3_650 * 86_400)]
    [InlineData(-1)]
    [InlineData(-3_600)]
    [InlineData(-3_650 * 86_400)]
    public async Task ClockThatIsSet_EndsNothingEarly_AndTheSiloServes(int seconds)
    {
        await StartAsync();
        ZNodeCaller session = await Silo.OpenSessionAsync();
        await Silo.MustAsync(new CreateOperation("/ttl", null, AclEntry.Open, CreateMode.PersistentWithTtl, LifeMs));
        await Silo.MustAsync(new CreateOperation("/ephemeral", null, AclEntry.Open, CreateMode.Ephemeral), session);
        JoinGroupReply member = await Group("members").FormAsync();
        await Group("offsets").CommitAsync(42);
        ITransactionGrain transaction = Silo.Grains.GetGrain<ITransactionGrain>("open");
        ProducerReply producer = await transaction.InitProducer(new InitProducerRequest(LifeMs / 2, -1, -1));
        await transaction.Enter(
            new EnterTransactionRequest(producer.ProducerId, producer.ProducerEpoch, [new TopicPartition("t", 0)], EnterMode.Add)
        );
        await AppendAsync();

        _clock.Set(TimeSpan.FromSeconds(seconds));

        await Group("offsets").Group.Maintain();
        await transaction.Maintain();
        await MaintainLogAsync();
        await ReapAsync();
        Assert.Equal(ErrorCode.None, await Group("members").HeartbeatAsync(member));
        Assert.Equal(42, await Group("offsets").FetchAsync());
        Assert.Equal(TransactionState.Ongoing, (await transaction.Describe()).State);
        Assert.Equal(0, (await Partition.Describe()).LogStartOffset.Value);
        Assert.True((await Silo.RunAsync(new ExistsOperation("/ttl"))).IsOk);
        Assert.True((await Silo.RunAsync(new ExistsOperation("/ephemeral"), session)).IsOk);

        // The producer's clock is still right.
        await AppendAsync();

        // Grains that were not active before.
        await Group("later").FormAsync();
        Assert.Equal(ErrorCode.None, (await CreateAsync("later")).Error);
    }

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }
    }

    private IPartitionGrain Partition => Silo.Grains.GetGrain<IPartitionGrain>(new TopicPartition("t", 0).ToString());

    private async Task StartAsync()
    {
        _silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                ZNodes = new ZNodeOptions { ContainerCheckMs = 10 },
                Silo = silo =>
                {
                    silo.Services.AddClocks(_clock);
                    silo.AddBrokers()
                        .AddGroups(new GroupOptions { InitialRebalanceDelayMs = 0, OffsetsRetentionMs = LifeMs })
                        .AddTransactions(new TransactionOptions());
                },
            }
        );
        Assert.Equal(ErrorCode.None, (await CreateAsync("t")).Error);
    }

    private Task<TopicReply> CreateAsync(string topic) =>
        Silo
            .Grains.GetGrain<ITopicGrain>(topic)
            .Create(
                new CreateTopicRequest(
                    1,
                    null,
                    new Dictionary<string, string>
                    {
                        [TopicConfigs.RetentionMs] = $"{LifeMs}",
                        [TopicConfigs.MessageTimestampBeforeMaxMs] = $"{LifeMs}",
                    },
                    false
                )
            );

    private GroupClient Group(string groupId) => new(Silo.Grains, groupId);

    private async Task AppendAsync()
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, "value"u8);
        using RecordData batch = builder.Build();
        Assert.Equal(ErrorCode.None, (await Partition.Append(new AppendRequest(batch, RequiredAcks.All))).Error);
    }

    private async Task MaintainLogAsync()
    {
        TopicId topicId = (await Silo.Grains.GetGrain<ITopicGrain>("t").Describe()).Topic!.TopicId;
        PartitionReplica? replica = await Silo.Services.GetRequiredService<ReplicaRegistry>().FindAsync(topicId, 0);
        await replica!.Log.Maintenance.MaintainAsync();
    }

    /// <summary>Waits for the next scan of TTL znodes, detected by the deletion of a container that is due.</summary>
    private async Task ReapAsync()
    {
        await Silo.MustAsync(new CreateOperation("/due", null, AclEntry.Open, CreateMode.Container));
        await Silo.MustAsync(new CreateOperation("/due/child", null, AclEntry.Open, CreateMode.Persistent));
        await Silo.MustAsync(new DeleteOperation("/due/child"));
        await Poll.UntilAsync(async () => !(await Silo.RunAsync(new ExistsOperation("/due"))).IsOk);
    }
}
