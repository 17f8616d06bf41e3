using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Changes a topic's configuration, and follows the changes that users write into its config znode.</summary>
internal sealed class TopicConfiguration(
    TopicStore store,
    BrokerSettingsInForce settings,
    InternalTopicConfigs internalTopics,
    TopicChecks checks,
    TopicViews views,
    TopicLoader loader,
    ConfigNotifier notifier,
    IEventLog? events = null
)
{
    private const int ConfigureAttemptsMax = 10;

    public async Task<TopicReply> ConfigureAsync(
        OwnedTopic own,
        TopicDescription topic,
        IReadOnlyList<ConfigChange> changes,
        bool validateOnly,
        bool isByMirror
    )
    {
        for (int attempt = 1; ; attempt++)
        {
            // Another activation may have replaced the topic.
            if (own.Stored!.TopicId != topic.TopicId)
            {
                return own.Unknown();
            }
            if (TopicRules.TryChange(own.Stored.Configs, changes, out Dictionary<string, string> configs) is { } refusal)
            {
                return refusal;
            }
            if (ConfigVersion.Meant is { } meant && meant != own.Stored.Written.Zxid && !ConfigVersion.AreSame(own.Stored.Configs, configs))
            {
                return TopicReply.Refused(
                    ErrorCode.InvalidUpdateVersion,
                    $"The configuration of topic '{own.Name}' has changed. Try again."
                );
            }
            configs = Protection.Pin(configs, settings.Current.Complete(configs));
            TopicDescription present = views.Refresh(own, topic) with { Configs = own.Stored.Configs };
            if (
                await checks.CheckRulesAsync(new TopicChange.Configure(present, configs, settings.Current.Complete(configs), isByMirror)) is
                { } refused
            )
            {
                return refused;
            }
            if (validateOnly)
            {
                return TopicReply.Done(topic with { Configs = configs }) with { ConfigZxid = own.Stored.Written.Zxid };
            }
            ZNodeReply written = await store.ConfigureAsync(own.Name, own.Stored, configs);
            if (written.IsOk)
            {
                var config = new WrittenConfig(configs, null, written.Results![0].Stat!.Value.Version, written.Zxid);
                own.Stored = own.Stored with { Configs = configs, Written = config };
                events?.TopicChanged("Configured", topic, topic with { Configs = configs });
                await notifier.NotifyPartitionsAsync(own);
                return TopicReply.Done(own.Topic);
            }
            // The znode was changed concurrently, so apply the changes to its new contents.
            if (attempt == ConfigureAttemptsMax || !await loader.RereadAsync(own))
            {
                return TopicReply.Refused(
                    ErrorCode.RequestTimedOut,
                    $"The configuration of topic '{own.Name}' is being changed concurrently. Try again."
                );
            }
        }
    }

    public async Task<TopicReply> AlterInternalAsync(OwnedTopic own, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        TopicDescription? before = internalTopics.Topics.Describe(own.Name);
        TopicReply reply = await internalTopics.AlterAsync(own.Name, changes, validateOnly);
        if (reply.Error == ErrorCode.None && !validateOnly)
        {
            events?.TopicChanged("Configured", before, reply.Topic);
        }
        return reply;
    }

    /// <summary>Applies the config znode, unless the partitions already know the write with this zxid.</summary>
    public async Task<TopicReply> FollowAsync(OwnedTopic own, Zxid written)
    {
        await loader.DiscoverAsync(own);
        if (own.Topic is not null && written > own.ToldConfig && await loader.RereadAsync(own))
        {
            await notifier.NotifyPartitionsAsync(own);
        }
        return TopicReply.Done(own.Topic);
    }
}
