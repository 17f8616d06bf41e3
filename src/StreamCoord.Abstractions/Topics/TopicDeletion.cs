namespace StreamCoord.Topics;

/// <summary>Binds a deletion to a topic's id. A call that was delayed would otherwise delete the next topic of that name.</summary>
/// <remarks>The id travels in the request context, which an older silo ignores. It would fail a call of a new method.</remarks>
internal static class TopicDeletion
{
    private const string Key = "streamcoord.deleted-topic";

    /// <summary>In the grain: the id that the caller has named, if any.</summary>
    public static TopicId? Meant => RequestContext.Get(Key) is Guid id ? new TopicId(id) : null;

    /// <summary>Deletes this topic and no other. Returns <see cref="ErrorCode.UnknownTopicOrPartition"/> if it is gone.</summary>
    public static async Task<TopicReply> DeleteAsync(IGrainFactory grains, TopicDescription topic)
    {
        RequestContext.Set(Key, topic.TopicId.Value);
        return await grains.GetGrain<ITopicGrain>(topic.Name).Delete().ConfigureAwait(false);
    }
}
