using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Partitions;

/// <summary>Reports the topics whose key index cannot be completed on this silo. Thread-safe.</summary>
internal sealed class KeyIndexProblems(ReplicaRegistry replicas, TopicLabels topics) : IProblemSource
{
    private static readonly ProblemKind Stuck = new(
        "key-index-stuck",
        SubjectKinds.Topic,
        "While that broker leads the partition, reads by key and conditions are refused."
    );

    public IEnumerable<ClusterProblem> Problems =>
        from replica in replicas.All
        let obstacle = replica.Log.Config.IndexesKeys ? replica.Log.Keys.Obstacle : null
        where obstacle is not null
        group (replica.Partition, Obstacle: obstacle) by topics.Of(replica.TopicId) into topic
        let first = topic.MinBy(each => each.Partition)
        select Stuck.Of(
            topic.Key,
            $"Broker {replicas.Self} cannot complete the key index of partition {first.Partition} of topic '{topic.Key}'. {first.Obstacle}",
            $"explain topic {topic.Key}"
        );
}
