using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary><c>__transaction_state</c> gives up the records of an open transaction, and its partitions keep theirs.</summary>
public sealed class OrphanedTransactionTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ATransactionThatItsCoordinatorHasLost_IsAborted_AndALiveOneIsNot(bool keepsProducer)
    {
        await using TreeSilo silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Silo = silo =>
                    silo.AddBrokers()
                        .AddGroups(new GroupOptions { OffsetsPartitions = 1 })
                        .AddTransactions(new TransactionOptions { StatePartitions = 1, CheckIntervalMs = 20 }),
            }
        );
        await silo.Grains.GetGrain<ITopicGrain>("t").Create(new CreateTopicRequest(1, null, new Dictionary<string, string>(), false));
        var lost = new TransactionClient(silo.Services, "lost", raisesEpoch: true);
        await lost.InitAsync();
        PartitionReplica states = silo
            .Services.GetRequiredService<ReplicaRegistry>()
            .TryFind(TransactionHosting.TransactionStateId, partition: 0)!;
        Offset kept = keepsProducer ? states.Log.EndOffset : Offset.Zero;
        Assert.Equal(ErrorCode.None, await lost.AppendAsync(Partition, "orphan"));
        Assert.Equal(ErrorCode.None, await lost.CommitOffsetAsync("g", 1));

        await states.TruncateAsync(kept, states.Log.Epoch);

        var live = new TransactionClient(silo.Services, "live", raisesEpoch: true);
        await Poll.UntilAsync(async () => await live.InitAsync() == ErrorCode.None);
        Assert.Equal(ErrorCode.None, await live.AppendAsync(Partition, "live"));
        IConsumerGroupGrain group = silo.Grains.GetGrain<IConsumerGroupGrain>("g");
        await Poll.UntilAsync(async () =>
            (await group.FetchOffsets([Partition], isStable: true)).Offsets is [{ Error: ErrorCode.None, Offset.Value: -1 }]
        );
        await Poll.UntilAsync(async () =>
            (await silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString()).DescribeProducers())
                .Producers.Single(each => each.ProducerId == lost.ProducerId)
                .OpenTransactionFrom == Offset.None
        );
        Assert.Equal(ErrorCode.None, await live.EndAsync(isCommit: true));
        Assert.Equal(["live"], await Poll.ForAsync(() => TransactionClient.ReadAsync(silo.Grains, Partition), values => values.Count > 0));
    }
}
