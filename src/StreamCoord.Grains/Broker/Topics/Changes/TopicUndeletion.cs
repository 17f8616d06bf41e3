using StreamCoord.Events;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Gives a name to a deleted topic whose partitions were kept.</summary>
internal sealed class TopicUndeletion(
    TopicReturn returns,
    TopicLoader loader,
    ConfigNotifier notifier,
    NodeTopicImages images,
    IEventLog? events = null
)
{
    /// <summary>Returns the topic of the deletion with this id.</summary>
    public async Task<TopicReply> UndeleteAsync(OwnedTopic own, string id, Dictionary<string, string> overrides)
    {
        if (await returns.TryAsync(id, own.Name, overrides) is { } refusal)
        {
            return refusal;
        }
        await loader.DiscoverAsync(own);
        if (own.Topic is { } topic)
        {
            events?.TopicChanged("Undid the deletion of", null, topic);
            await Task.WhenAll(notifier.NotifyPartitionsAsync(own), images.RefreshAsync(own.Name));
        }
        return TopicReply.Done(own.Topic);
    }
}
