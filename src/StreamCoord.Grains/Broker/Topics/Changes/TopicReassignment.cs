using System.Data.Common;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Reassigns a topic's replicas, elects its preferred leaders, and shows the results in its znodes.</summary>
internal sealed class TopicReassignment(
    TopicStore store,
    TopicPlaces places,
    ReplicaMoves moves,
    PinnedPartitions pins,
    TopicViews views,
    IEventLog? events = null
)
{
    public Task<TopicReply> MoveReplicasAsync(OwnedTopic own, int partition, IReadOnlyList<NodeId>? target, bool keepsFactor) =>
        MoveAsync(own, target is null ? "Cancelled a reassignment of" : "Reassigned a partition of", partition, async topic =>
        {
            TopicReply? refusal = await moves.MoveAsync(topic, partition, target, keepsFactor);
            await (refusal is null && target is not null ? pins.PinAsync(topic, partition, 1) : Task.CompletedTask);
            return refusal;
        });

    public Task<TopicReply> ElectPreferredLeaderAsync(OwnedTopic own, int partition) =>
        MoveAsync(own, "Elected a preferred leader of", partition, topic => moves.ElectPreferredAsync(topic, partition));

    /// <summary>Writes the state of the partitions to their znodes.</summary>
    public async Task<TopicReply> PublishAsync(OwnedTopic own, TopicDescription topic, ControllerTerm term, int partition)
    {
        IReadOnlyList<LeadershipRow> rows = await places.ReadAsync(topic.TopicId);
        await new Publication(store).WriteAsync(own.Name, rows, term, partition);
        await ShowMovesAsync(own, [.. rows.Select(row => row.Assignment)]);
        return TopicReply.Done(topic);
    }

    private async Task<TopicReply> MoveAsync(OwnedTopic own, string action, int partition, Func<TopicId, Task<TopicReply?>> move)
    {
        if (own.Topic is not { } topic || !TopicHandle.IsMeant(topic.TopicId) || partition < 0 || partition >= topic.Partitions.Count)
        {
            return own.Unknown();
        }
        try
        {
            topic = views.Refresh(own, topic);
            if (await move(topic.TopicId) is { } refusal)
            {
                return refusal;
            }
            // A move does not wait for other changes, so the topic may have been deleted meanwhile.
            if (own.Topic?.TopicId != topic.TopicId)
            {
                return own.Unknown();
            }
            TopicDescription moved = views.Refresh(own, own.Topic);
            events?.PartitionChanged(action, partition, topic, moved);
            return TopicReply.Done(moved);
        }
        catch (DbException failure)
        {
            return TopicReply.Refused(ErrorCode.KafkaStorageError, $"The leadership table could not be read or written: {failure.Message}");
        }
        catch (Exception failure) when (failure is TreeRefusedException or CoordinationUnavailableException)
        {
            return TopicReply.Refused(
                ErrorCode.KafkaStorageError,
                $"The reassignment has started, but balancing may later change it: {failure.Message} Repeat the request."
            );
        }
    }

    // Tools read replica assignments from the topic znode. If this write conflicts with another, the next row change corrects the znode.
    private async Task ShowMovesAsync(OwnedTopic own, IReadOnlyList<Assignment> assignments)
    {
        if (
            own.Stored is { } stored
            && assignments.Count == stored.PartitionCount
            && !assignments.Zip(stored.Assignments).All(pair => pair.First.IsSameAs(pair.Second))
        )
        {
            ZNodeReply shown = await store.AssignAsync(own.Name, stored, assignments);
            own.Stored = shown.IsOk ? stored with { Assignments = assignments, Version = shown.Stat!.Value.Version } : stored;
        }
    }
}
