using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.TestSupport;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>A partition keeps the records of a transaction, and it or the coordinator gives up their outcome.</summary>
public sealed class OrphanedTransactionTests : IAsyncDisposable
{
    private const int NeverMs = 600_000;
    private static readonly TopicPartition Partition = new("t", 0);

    private TreeSilo _silo = null!;
    private TopicId _topicId;

    private IPartitionGrain Leader => _silo.Grains.GetGrain<IPartitionGrain>(Partition.ToString());

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ATransactionThatItsCoordinatorHasLost_IsAborted_AndALiveOneIsNot(bool keepsProducer)
    {
        TransactionClient lost = await StartAsync(raisesEpoch: true, checkIntervalMs: 20);
        PartitionReplica states = FindReplica(TransactionHosting.TransactionStateId);
        Offset kept = keepsProducer ? states.Log.EndOffset : Offset.Zero;
        Assert.Equal(ErrorCode.None, await lost.AppendAsync(Partition, "orphan"));
        Assert.Equal(ErrorCode.None, await lost.CommitOffsetAsync("g", 1));

        await ElectAsync(states, kept);

        var live = new TransactionClient(_silo.Services, "live", raisesEpoch: true);
        await Poll.UntilAsync(async () => await live.InitAsync() == ErrorCode.None);
        Assert.Equal(ErrorCode.None, await live.AppendAsync(Partition, "live"));
        IConsumerGroupGrain group = _silo.Grains.GetGrain<IConsumerGroupGrain>("g");
        await Poll.UntilAsync(async () =>
            (await group.FetchOffsets([Partition], isStable: true)).Offsets is [{ Error: ErrorCode.None, Offset.Value: -1 }]
        );
        await UntilEndedAsync(lost);
        Assert.Equal(ErrorCode.None, await live.EndAsync(isCommit: true));
        await UntilEndedAsync(live);
        Assert.Equal(["live"], await TransactionClient.ReadAsync(_silo.Grains, Partition));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AbortedRecords_AreNotCommittedWithTheNextTransaction(bool raisesEpoch)
    {
        TransactionClient client = await StartAsync(raisesEpoch, NeverMs);
        await RunAsync(client, "aborted", isCommit: false);

        await ElectAsync(FindReplica(_topicId), new Offset(1));

        Assert.Equal(ErrorCode.TransactionAbortable, await client.AppendAsync(Partition, "refused"));
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: false));
        await Poll.UntilAsync(async () => await client.InitAsync() == ErrorCode.None);
        await RunAsync(client, "next", isCommit: true);
        Assert.Equal(["next"], await TransactionClient.ReadAsync(_silo.Grains, Partition));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task ACommitAcrossTheLoss_ShowsTheKeptRecords_OnlyIfTheyWereNotAborted(bool raisesEpoch, bool wasCommitted)
    {
        TransactionClient client = await StartAsync(raisesEpoch, NeverMs);
        await RunAsync(client, "kept", wasCommitted);
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partition, "lost"));

        await ElectAsync(FindReplica(_topicId), new Offset(1));
        await _silo.RestartAsync();

        ITransactionGrain coordinator = _silo.Grains.GetGrain<ITransactionGrain>("x");
        var commit = new EndTransactionRequest(client.ProducerId, client.ProducerEpoch, true, raisesEpoch);
        Assert.Equal(ErrorCode.None, (await coordinator.End(commit)).Error);
        await UntilEndedAsync(client);
        Assert.Equal(wasCommitted ? ["kept"] : [], await TransactionClient.ReadAsync(_silo.Grains, Partition));
    }

    [Fact]
    public async Task OrdinaryElections_PutNoTransactionInDoubt_WhateverEpochTheyReach()
    {
        TransactionClient client = await StartAsync(raisesEpoch: false, NeverMs);
        await RunAsync(client, "aborted", isCommit: false);
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partition, "committed"));

        PartitionReplica replica = FindReplica(_topicId);
        await replica.Leadership.LeadAsync(isNewTerm: true, above: new LeaderEpoch(UncleanEpochs.Step - 2));
        await replica.Leadership.LeadAsync(isNewTerm: true);

        Assert.True(UncleanEpochs.FollowsLoss(replica.Log.Epoch));
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit: true));
        await UntilEndedAsync(client);
        Assert.Equal(["committed"], await TransactionClient.ReadAsync(_silo.Grains, Partition));
    }

    [Fact]
    public async Task AnIdleProducer_WhoseMarkerWasLost_BlocksNoConsumer_AndContinues()
    {
        TransactionClient client = await StartAsync(raisesEpoch: false, checkIntervalMs: 20);
        await RunAsync(client, "aborted", isCommit: false);

        await ElectAsync(FindReplica(_topicId), new Offset(1));

        await UntilEndedAsync(client);
        await Poll.UntilAsync(() => FindReplica(_topicId).Doubts.IsEmpty);
        await RunAsync(client, "next", isCommit: true);
        Assert.Equal(["next"], await TransactionClient.ReadAsync(_silo.Grains, Partition));
    }

    // The log gives up its end, and gets a leader in the next history.
    private static async Task ElectAsync(PartitionReplica replica, Offset kept)
    {
        await replica.Leadership.TruncateAsync(kept, replica.Log.Epoch);
        await replica.Leadership.LeadAsync(isNewTerm: true);
    }

    private async Task<TransactionClient> StartAsync(bool raisesEpoch, int checkIntervalMs)
    {
        _silo = await TreeSilo.StartAsync(
            new TreeSiloOptions
            {
                Silo = silo =>
                    silo.AddBrokers()
                        .AddGroups(new GroupOptions { OffsetsPartitions = 1 })
                        .AddTransactions(new TransactionOptions { StatePartitions = 1, CheckIntervalMs = checkIntervalMs }),
            }
        );
        var request = new CreateTopicRequest(1, null, new Dictionary<string, string>(), false);
        _topicId = (await _silo.Grains.GetGrain<ITopicGrain>(Partition.Topic).Create(request)).Topic!.TopicId;
        var client = new TransactionClient(_silo.Services, "x", raisesEpoch);
        Assert.Equal(ErrorCode.None, await client.InitAsync());
        return client;
    }

    private static async Task RunAsync(TransactionClient client, string value, bool isCommit)
    {
        Assert.Equal(ErrorCode.None, await client.AppendAsync(Partition, value));
        Assert.Equal(ErrorCode.None, await client.EndAsync(isCommit));
        await Poll.ForAsync(client.Coordinator.Describe, now =>
            now.State is TransactionState.CompleteCommit or TransactionState.CompleteAbort
        );
    }

    private PartitionReplica FindReplica(TopicId topicId) => _silo.Services.GetRequiredService<ReplicaRegistry>().TryFind(topicId, 0)!;

    private async Task UntilEndedAsync(TransactionClient client)
    {
        await Poll.ForAsync(Leader.DescribeProducers, reply =>
            reply.Producers.Any(each => each.ProducerId == client.ProducerId && each.OpenTransactionFrom == Offset.None)
        );
        // The marker is in the log before it is committed.
        await Poll.ForAsync(Leader.Describe, now => now.HighWatermark == now.LogEndOffset);
    }
}
