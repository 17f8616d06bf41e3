using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;
using StreamCoord.Problems;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Reports the brokers that are down, and the topics that lack a leader or a replica, as this silo sees them. Thread-safe.
/// </summary>
internal sealed class PartitionProblems(IClusterNodes nodes, IClusterStore store, TopicImages images) : IProblemSource
{
    private static readonly ProblemKind Down = new("broker-down", SubjectKinds.Broker, "Its partitions have one replica less.");
    private static readonly ProblemKind Offline = new("topic-offline", SubjectKinds.Topic, "They cannot be read or written.", true);
    private static readonly ProblemKind Short = new("topic-under-replicated", SubjectKinds.Topic, "They survive one failure less.");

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
                .. Find(Offline, topics, each => !alive.Contains(each.Leader), "offline, because the leader is down"),
                .. Find(
                    Short,
                    topics,
                    each => alive.Contains(each.Leader) && each.InSyncReplicas.Count < each.Replicas.Count - each.Adding.Count,
                    "under-replicated, because a replica is down or behind"
                ),
            ];
        }
    }

    private static IEnumerable<ClusterProblem> Find(
        ProblemKind kind,
        TopicDescription[] topics,
        Func<PartitionAssignment, bool> isAffected,
        string state
    ) =>
        from topic in topics
        let count = topic.Partitions.Count(isAffected)
        where count > 0
        select kind.Of(
            topic.Name,
            $"Topic '{topic.Name}' has {count} of {topic.Partitions.Count} partitions {state}.",
            $"explain topic {topic.Name}"
        );
}
