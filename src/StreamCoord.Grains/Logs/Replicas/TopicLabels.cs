using System.Collections.Concurrent;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Replicas;

/// <summary>Names topics in messages. Replication knows only their ids, and starts before the metadata is available. Thread-safe.</summary>
internal sealed class TopicLabels(Lazy<ITopicNames?> names)
{
    // The names that were stored before the last restart.
    private readonly ConcurrentDictionary<TopicId, string> _stored = new();

    /// <summary>Returns a topic's name, or null if it is unknown.</summary>
    public string? FindName(TopicId topicId) => names.Value?.FindName(topicId) ?? _stored.GetValueOrDefault(topicId);

    /// <summary>Returns a topic's name or, if it is unknown, its id.</summary>
    public string Of(TopicId topicId) => FindName(topicId) ?? topicId.ToString();

    /// <summary>Adds a name that was stored before the last restart.</summary>
    public void Remember(TopicId topicId, string name) => _stored[topicId] = name;
}
