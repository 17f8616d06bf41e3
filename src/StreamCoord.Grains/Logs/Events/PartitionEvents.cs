using StreamCoord.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Events;

/// <summary>Records replication decisions about the topics of clients. Throttled, because a lost broker affects many partitions.</summary>
internal sealed class PartitionEvents(IEventLog events, Lazy<ITopicNames?> names)
{
    public void Record(LeadershipRow row, string reason)
    {
        if (
            names.Value?.FindName(row.TopicId) is { } topic
            && !TopicName.IsInternal(topic)
            && events.Admits(SubjectKinds.Topic, (row.TopicId, row.Partition, row.InSync.Version))
        )
        {
            events.Decided(SubjectKinds.Topic, topic, $"Partition {row.Partition}: {reason}");
        }
    }
}
