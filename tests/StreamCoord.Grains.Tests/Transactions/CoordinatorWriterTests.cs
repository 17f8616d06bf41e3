using System.Runtime.CompilerServices;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.Groups;
using StreamCoord.Grains.Tests.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Tests.Transactions;

/// <summary>A coordinator answers from memory, so nothing else may write to its log.</summary>
public sealed class CoordinatorWriterTests
{
    private static readonly string Offsets = new TopicPartition(CoordinatorTopics.ConsumerOffsets, 0).ToString();

    [Fact]
    public async Task AMarker_ReachesTheCoordinator_ThroughAGrainThatDoesNotKnowThatItLeads()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        await silo.CreateTopicAsync("t");
        var producer = new TransactionClient(silo.Services, "x", raisesEpoch: true);
        Assert.Equal(ErrorCode.None, await producer.InitAsync());
        Assert.Equal(ErrorCode.None, await producer.CommitOffsetAsync("g", 20));
        ILedPartitionGrain grain = silo.Grains.GetGrain<ILedPartitionGrain>(NodeKey.Of(new NodeId(1), Offsets));
        await grain.Describe();
        // As after the partition has moved away and back.
        Forget(silo, grain);

        MarkerReply aborted = await grain.WriteMarker(
            new(producer.ProducerId, producer.ProducerEpoch, IsCommit: false, CoordinatorEpoch: 0)
        );

        Assert.Equal(ErrorCode.None, aborted.Error);
        FetchOffsetsReply fetched = await new GroupClient(silo.Grains, "g").Group.FetchOffsets([new("t", 0)], isStable: true);
        Assert.Equal((ErrorCode.None, Offset.None), (fetched.Offsets[0].Error, fetched.Offsets[0].Offset));
    }

    [Fact]
    public async Task NoOtherWriter_ReachesACoordinatorsLog()
    {
        await using TreeSilo silo = await GroupSilo.StartAsync();
        // Without the topic, the coordinator itself would soon write a tombstone for the offset.
        await silo.CreateTopicAsync("t");
        await new GroupClient(silo.Grains, "g").CommitAsync(1);
        PartitionReplica replica = await silo.FindReplicaAsync(GroupHosting.ConsumerOffsetsId);
        IPartitionGrain transactions = silo.Grains.GetGrain<IPartitionGrain>(
            $"{new TopicPartition(CoordinatorTopics.TransactionState, 0)}"
        );
        (Offset end, var marker) = (replica.Log.EndOffset, new ProducerMarker(7, 0, IsCommit: true, CoordinatorEpoch: 0));
        using var batch = new RecordBatchBuilder();
        batch.Append(1, "k"u8.ToArray(), "v"u8.ToArray());

        AppendReply inItsEpoch = await silo
            .Grains.GetGrain<IPartitionGrain>(Offsets)
            .Append(new(batch.Build(), RequiredAcks.All, replica.Log.Epoch));
        AppendReply pastTheGrain = await replica.Log.Appends.AppendMarkerAsync(marker);
        await transactions.WriteMarker(marker);

        Assert.Equal((ErrorCode.InvalidTopicException, ErrorCode.InvalidTopicException), (inItsEpoch.Error, pastTheGrain.Error));
        Assert.Equal((end, Offset.Zero), (replica.Log.EndOffset, (await transactions.Describe()).LogEndOffset));
    }

    private static void Forget(TreeSilo silo, IGrain grain)
    {
        Assert.True(silo.Cluster.TryGetGrainContext(grain.GetGrainId(), out IGrainContext? context));
        ReplicaOf((PartitionGrain)context.GrainInstance!) = null;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_replica")]
    private static extern ref PartitionReplica? ReplicaOf(PartitionGrain grain);
}
