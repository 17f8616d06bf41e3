using StreamCoord.Events;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Describes the changes of topics for the audit.</summary>
internal static class TopicAudit
{
    public static void TopicChanged(this IEventLog events, string action, TopicDescription? before, TopicDescription? after) =>
        events.Changed(action, SubjectKinds.Topic, (before ?? after)!.Name, Describe(before), Describe(after));

    public static void PartitionChanged(
        this IEventLog events,
        string action,
        int partition,
        TopicDescription before,
        TopicDescription after
    ) =>
        events.Changed(
            action,
            SubjectKinds.Topic,
            before.Name,
            Describe(before.Partitions[partition]),
            Describe(after.Partitions[partition])
        );

    public static void RecordsDeleted(this IEventLog events, TopicPartition partition, Offset before, Offset after)
    {
        // Stream processors purge their repartition topics continuously.
        bool isRoutine = partition.Topic.EndsWith("-repartition", StringComparison.Ordinal);
        events.Record(
            isRoutine ? EventPartition.Routine : EventPartition.Changes,
            new RecordedEvent(SubjectKinds.Topic, partition.Topic, "Deleted records of")
            {
                Origin = Origin.Current,
                Before = $"partition={partition.Partition}\nstart offset={before}",
                After = $"partition={partition.Partition}\nstart offset={after}",
            }
        );
    }

    private static string? Describe(TopicDescription? topic) =>
        topic is null
            ? null
            : $"partitions={topic.Partitions.Count}\n"
                + $"replication factor={topic.ReplicationFactor}\n{RecordedEvent.Lines(topic.Configs)}".TrimEnd();

    private static string Describe(PartitionAssignment partition) =>
        $"partition={partition.Partition}\nleader={partition.Leader}\n"
        + $"replicas={string.Join(',', partition.Replicas.Except(partition.Removing))}";
}
