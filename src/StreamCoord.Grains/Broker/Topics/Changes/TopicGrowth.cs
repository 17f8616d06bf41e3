using StreamCoord.Events;
using StreamCoord.Grains.Teams;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Adds partitions to a topic. Like a creation, it writes the znodes before the leadership rows.</summary>
internal sealed class TopicGrowth(
    TopicStore store,
    TopicPlaces places,
    PinnedPartitions pins,
    TopicChecks checks,
    TeamPartitions teams,
    TopicViews views,
    TopicLoader loader,
    NodeTopicImages images,
    IEventLog? events = null
)
{
    public async Task<TopicReply> GrowAsync(
        OwnedTopic own,
        TopicDescription topic,
        int partitionCount,
        bool validateOnly,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments,
        bool isByMirror
    )
    {
        if (
            (
                TopicRules.CheckAtRest(views.Refresh(own, topic))
                ?? TopicRules.CheckGrowth(topic.Partitions.Count, partitionCount)
                ?? CheckPlaces(topic, partitionCount, assignments)
                ?? await checks.CheckRulesAsync(new TopicChange.Grow(topic, isByMirror))
            ) is
            { } refusal
        )
        {
            return refusal;
        }
        IReadOnlyList<Assignment> all = Extend(own, topic, partitionCount, assignments);
        int added = partitionCount - topic.Partitions.Count;
        if (validateOnly)
        {
            return await teams.CheckAsync(own.Name, added)
                ?? TopicReply.Done(own.Imagine(topic.TopicId, [.. all.Select(assignment => assignment.Replicas)], topic.Configs));
        }
        if (checks.CheckRoom(all.Skip(topic.Partitions.Count).Sum(each => each.Replicas.Count)) is { } full)
        {
            return full;
        }
        (ZNodeReply? grown, TopicReply? exceeded) = await teams.AddAsync(own.Name, added, isForced: isByMirror, counting =>
            store.GrowAsync(own.Name, own.Stored!, all, counting)
        );
        if (grown is null)
        {
            return exceeded!;
        }
        if (grown.Error == ZNodeError.BadVersion)
        {
            throw new TreeRefusedException($"Topic '{own.Name}' was changed through another silo. {grown.Message}");
        }
        if (!grown.IsOk)
        {
            return TopicRules.TooLarge(own.Name, partitionCount);
        }
        if (assignments is not null)
        {
            await pins.PinAsync(topic.TopicId, topic.Partitions.Count, assignments.Count);
        }
        own.Stored = own.Stored! with { Assignments = all, Version = grown.Stat!.Value.Version };
        own.Topic = await loader.SettleAsync(own);
        events?.TopicChanged("Added partitions to", topic, own.Topic);
        await images.RefreshAsync(own.Name);
        return TopicReply.Done(own.Topic);
    }

    private TopicReply? CheckPlaces(TopicDescription topic, int partitionCount, IReadOnlyList<IReadOnlyList<NodeId>>? assignments)
    {
        int added = partitionCount - topic.Partitions.Count;
        return assignments is null ? TopicRules.CheckNodes(topic.ReplicationFactor, places.RegisteredNodes.Count)
            : assignments.Count != added
                ? TopicReply.Refused(
                    ErrorCode.InvalidReplicaAssignment,
                    $"The request adds {added} partitions but assigns replicas for {assignments.Count}."
                )
            : TopicRules.CheckAssignments(assignments, places.LiveNodes, topic.ReplicationFactor);
    }

    private IReadOnlyList<Assignment> Extend(
        OwnedTopic own,
        TopicDescription topic,
        int partitionCount,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments
    )
    {
        int added = partitionCount - topic.Partitions.Count;
        return
        [
            .. own.Stored!.Assignments,
            .. (assignments ?? places.Assign(topic.TopicId, topic.Partitions.Count, added, topic.ReplicationFactor)).Select(Assignment.Of),
        ];
    }
}
