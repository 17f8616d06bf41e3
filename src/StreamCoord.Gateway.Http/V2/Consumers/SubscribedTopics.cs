using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Resolves a consumer's subscription to topics and their partition counts. Thread-safe.</summary>
internal sealed class SubscribedTopics(IGrainFactory grains, ConsumerState state, Func<string, bool> isReadable)
{
    /// <summary>
    /// Returns the subscribed names, whether or not the topics exist, or the names that match the pattern. In ordinal order.
    /// </summary>
    public async Task<IReadOnlyList<string>> FindAsync()
    {
        IEnumerable<string> names = state.Pattern is { } pattern
            ? (await grains.GetGrain<ITopicCatalogueGrain>(0).List()).Where(topic => pattern.Matches(topic) && isReadable(topic))
            : state.Topics;
        return [.. names.Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns the partition count of each topic that exists.</summary>
    public async Task<IReadOnlyDictionary<string, int>> CountPartitionsAsync(IReadOnlyList<string> topics)
    {
        TopicReply[] replies = await Task.WhenAll(
            topics.Where(topic => TopicName.Check(topic) is null).Select(topic => grains.GetGrain<ITopicGrain>(topic).Describe())
        );
        return replies
            .Select(reply => reply.Topic)
            .OfType<TopicDescription>()
            .ToDictionary(topic => topic.Name, topic => topic.Partitions.Count);
    }
}
