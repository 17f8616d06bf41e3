using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Reports the brokers that are down, and the topics that lack a leader or a replica, as this silo sees them. Thread-safe.
/// </summary>
internal sealed class PartitionProblems(IClusterNodes nodes, IClusterStore store, TopicImages images, ReplicaRegistry replicas)
    : IProblemSource
{
    private static readonly ProblemKind Down = new("broker-down", SubjectKinds.Broker, "Its partitions have one replica less.");
    private static readonly ProblemKind Offline = new("topic-offline", SubjectKinds.Topic, "They cannot be read or written.", true);
    private static readonly ProblemKind Short = new("topic-under-replicated", SubjectKinds.Topic, "They survive one failure less.");
    private static readonly ProblemKind Refusing = new("topic-under-min-isr", SubjectKinds.Topic, "Writes with acks=all fail.", true);

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            if (!store.IsShared || !nodes.IsSettled)
            {
                return [];
            }
            HashSet<NodeId> alive = [.. nodes.Alive.Select(each => each.Node)];
            TopicDescription[] topics = [.. images.List().Union(CoordinatorTopics.All).Select(images.Describe).OfType<TopicDescription>()];
            return
            [
                .. from node in topics.SelectMany(topic => topic.Partitions).SelectMany(partition => partition.Replicas).Except(alive)
                select Down.Of(node, $"Broker {node} is down and still has replicas. Start it, or replace it.", "cluster status"),
                .. Find(Offline, topics, (_, each) => !alive.Contains(each.Leader), "offline, because the leader is down"),
                .. Find(
                    Short,
                    topics,
                    (_, each) => alive.Contains(each.Leader) && each.InSyncReplicas.Count < each.Replicas.Count - each.Adding.Count,
                    "under-replicated, because a replica is down or behind"
                ),
                .. Find(Refusing, topics, RefusesWrites, $"led by broker {nodes.Self} with fewer in-sync replicas than a write needs"),
            ];
        }
    }

    // Only the leader knows how many replicas a write needs.
    private bool RefusesWrites(TopicId topicId, PartitionAssignment partition) =>
        replicas.TryFind(topicId, partition.Partition) is { IsLeading: true } leader && leader.InSync.Members.Count < leader.InSyncMin;

    private static IEnumerable<ClusterProblem> Find(
        ProblemKind kind,
        TopicDescription[] topics,
        Func<TopicId, PartitionAssignment, bool> isAffected,
        string state
    ) =>
        from topic in topics
        let count = topic.Partitions.Count(each => isAffected(topic.TopicId, each))
        where count > 0
        select kind.Of(
            topic.Name,
            $"Topic '{topic.Name}' has {count} of {topic.Partitions.Count} partitions {state}.",
            $"explain topic {topic.Name}"
        );
}
