using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>What a feature demands of the topics that it uses. Rules run in the order of their features. Thread-safe.</summary>
internal interface ITopicRule
{
    /// <summary>Returns the refusal of a valid change, or null.</summary>
    ValueTask<TopicReply?> CheckAsync(TopicChange change);

    /// <summary>
    /// Clients can write a topic's config znode and its deletion request, and such a write cannot be refused. Returns the topic without
    /// what they must not do in that way.
    /// </summary>
    ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored);

    /// <summary>Deletes what the feature keeps for a topic, after its logs and before its znodes. Repeated after a failure.</summary>
    Task DeleteAsync(TopicId topicId) => Task.CompletedTask;
}

/// <summary>A requested change of a topic. Immutable.</summary>
internal abstract record TopicChange
{
    /// <summary>Creates a topic, or replaces its configuration.</summary>
    /// <param name="Topic">The topic; null if it is being created.</param>
    /// <param name="Wanted">Its own configs afterwards.</param>
    /// <param name="Effective">Those with the broker's defaults.</param>
    /// <param name="IsByMirror">True if a mirror copies the change from its source.</param>
    internal sealed record Configure(
        TopicDescription? Topic,
        IReadOnlyDictionary<string, string> Wanted,
        IReadOnlyDictionary<string, string> Effective,
        bool IsByMirror
    ) : TopicChange
    {
        /// <summary>The topic's name. A creation must set it.</summary>
        public string Name { get; init; } = Topic?.Name ?? "";
    }

    internal sealed record Grow(TopicDescription Topic, bool IsByMirror) : TopicChange;

    internal sealed record Delete(TopicDescription Topic) : TopicChange;
}
