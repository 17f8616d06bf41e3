using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>The changes to a topic that only its mirror may make. Key: the topic's name.</summary>
[Alias("StreamCoord.IMirroredTopicGrain")]
internal interface IMirroredTopicGrain : IGrainWithStringKey
{
    /// <summary>Creates the topic, or grows it to this size and applies the changes. They may include <c>streamcoord.mirror</c>.</summary>
    [Alias("Ensure")]
    Task<TopicReply> Ensure(int partitionCount, IReadOnlyList<ConfigChange> changes);
}
