using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Enforces <c>delete.topic.enable</c> and the <see cref="Protection"/> of topics, for super users too. Stateless.</summary>
internal sealed class GuardTopicRule(BrokerSettingsInForce settings) : ITopicRule
{
    public async ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        change switch
        {
            TopicChange.Delete(var topic) => await CheckDeletionAsync(topic.Name, topic.Configs),
            TopicChange.Configure({ } topic, var wanted, _, _) when CheckConfigs(topic.Name, topic.Configs, wanted) is { } problem =>
                TopicReply.Refused(ErrorCode.PolicyViolation, problem),
            _ => null,
        };

    public async ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored)
    {
        if (stored.IsBeingDeleted && await CheckDeletionAsync(name, stored.Configs) is not null)
        {
            stored = stored with { IsBeingDeleted = false };
        }
        string? problem =
            stored.Written.Configs is not { } wanted || wanted == stored.Configs ? null
            : Protection.IsUnchanged(stored.Configs, wanted) ? CheckConfigs(name, stored.Configs, wanted)
            : "Change a topic's protection, or a protected topic's retention, with 'streamcoord topics alter' or a Kafka admin client.";
        return problem is null ? stored : stored.IgnoreWritten(problem);
    }

    private string? CheckConfigs(string name, IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string> wanted) =>
        Protection.Check(name, settings.Current.Complete(present), settings.Current.Complete(wanted));

    private async Task<TopicReply?> CheckDeletionAsync(string name, IReadOnlyDictionary<string, string> configs)
    {
        await settings.Loaded;
        return !settings.DeletesTopics
                ? TopicReply.Refused(
                    ErrorCode.TopicDeletionDisabled,
                    $"Topic deletion is disabled. To delete '{name}', first set {BrokerConfigTable.DeleteTopics}=true for the cluster."
                )
            : Protection.IsOn(configs) ? TopicReply.Refused(ErrorCode.PolicyViolation, Protection.Refuse(name, "delete it"))
            : null;
    }
}
