using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Describes a topic from memory, for <see cref="TopicGrain"/>.</summary>
internal sealed class TopicViews(
    TopicPlaces places,
    InternalTopicConfigs internalTopics,
    BrokerSettingsInForce settings,
    TopicImages? listed = null
)
{
    public TopicDescription? DescribeInternal(string name) => internalTopics.Topics.Describe(name);

    /// <summary>True if a second activation, as after a silo was wrongly declared dead, may have deleted the topic.</summary>
    public bool SeemsDeleted(OwnedTopic own) =>
        own.Stored is { } stored && places.IsDeleted(stored, own.Name, hadRows: own.SeenChanges > 0);

    /// <summary>True if an earlier activation's write, whose outcome was unknown, created the topic after this one read the tree.</summary>
    public bool SeemsCreated(OwnedTopic own) => own.Stored is null && listed?.FindId(own.Name) is not null;

    // Internal topics, which are not stored in the tree, do not inherit broker defaults.
    public TopicReply WithDefaults(OwnedTopic own, TopicReply reply) =>
        reply.Topic is { } topic
            ? reply with
            {
                EffectiveConfigs = own.Stored is null ? topic.Configs : settings.Current.Complete(topic.Configs),
                CreatedZxid = own.Stored?.Czxid ?? Zxid.Zero,
            }
            : reply;

    public TopicDescription Refresh(OwnedTopic own, TopicDescription topic)
    {
        if (
            places.ChangesOf(topic.TopicId) == own.SeenChanges
            && (own.Stored is not null || topic.Configs == internalTopics.Topics.Find(topic.TopicId)!.Configs)
        )
        {
            return topic;
        }
        own.SeenChanges = places.ChangesOf(topic.TopicId);
        return own.Topic = own.Stored is { } stored ? Show(own, stored) : internalTopics.Topics.Describe(own.Name)!;
    }

    public TopicDescription Show(OwnedTopic own, StoredTopic stored)
    {
        own.SeenChanges = places.ChangesOf(stored.TopicId);
        return new TopicDescription(own.Name, stored.TopicId, places.Describe(stored), stored.ReplicationFactor, stored.Configs);
    }
}
