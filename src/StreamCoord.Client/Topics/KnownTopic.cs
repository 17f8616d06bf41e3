using StreamCoord.Topics;

namespace StreamCoord.Client.Topics;

/// <summary>The topic metadata that a producer needs. Immutable.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Id">The topic's id.</param>
/// <param name="PartitionCount">The number of partitions. Never decreases.</param>
/// <param name="BatchBytesMax">The topic's <c>max.message.bytes</c>.</param>
/// <param name="HasKeyIndex">Whether the topic checks conditions.</param>
internal sealed record KnownTopic(string Name, TopicId Id, int PartitionCount, int BatchBytesMax, bool HasKeyIndex)
{
    /// <summary>Extracts the metadata from a topic description.</summary>
    public static KnownTopic Of(TopicReply reply)
    {
        TopicDescription topic = reply.Topic!;
        return new(
            topic.Name,
            topic.TopicId,
            topic.Partitions.Count,
            (int)TopicConfigs.Number(reply.EffectiveConfigs ?? topic.Configs, TopicConfigs.MaxMessageBytes),
            TopicConfigs.HasKeyIndex(reply.EffectiveConfigs ?? topic.Configs)
        );
    }
}
