using StreamCoord.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Replicas;

/// <summary>Locates coordinators by looking up the leaders of internal topic partitions in this silo's cache. Thread-safe.</summary>
internal sealed class CoordinatorLocator(LeadershipCache rows, InternalTopics topics, ClusterIdentity identity) : ICoordinators
{
    /// <summary>
    /// Returns the current or expected leader. For an unknown partition, returns this node, which then reports the error.
    /// </summary>
    public NodeId Of(TopicId topicId, int partition)
    {
        LeadershipRow? row = rows.Find(topicId, partition);
        return row?.LeaderNode ?? row?.InSync.Members[0].Node ?? identity.NodeId;
    }

    /// <summary>Returns the node that coordinates an id.</summary>
    /// <param name="topicName">The coordinator's topic.</param>
    /// <param name="id">A group id or a transactional id.</param>
    public NodeId OfCoordinator(string topicName, string id) =>
        topics.Find(topicName) is { } topic ? Of(topic.TopicId, CoordinatorTopics.PartitionOf(id, topic.PartitionCount)) : identity.NodeId;

    /// <inheritdoc/>
    NodeId ICoordinators.Find(string topicName, string id) => OfCoordinator(topicName, id);
}
