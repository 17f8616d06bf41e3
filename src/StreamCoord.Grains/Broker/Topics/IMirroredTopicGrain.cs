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

internal static class MirroredTopics
{
    /// <summary>Calls <see cref="IMirroredTopicGrain.Ensure"/> for the topic with this id. Without an id, it only creates one.</summary>
    public static Task<TopicReply> EnsureTopicAsync(
        this IGrainFactory grains,
        string name,
        TopicId? id,
        int partitionCount,
        params IReadOnlyList<ConfigChange> changes
    ) =>
        new TopicHandle(grains, name, id ?? default).CallAsync(() =>
            grains.GetGrain<IMirroredTopicGrain>(name).Ensure(partitionCount, changes)
        );
}
