using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Topics;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Refuses what an older silo does not know while one runs. It would ignore the whole configuration of the group or topic.
/// Thread-safe.
/// </summary>
internal sealed class QueueConfigCheck(ShareRoutes routes) : IGroupConfigRule, ITopicRule
{
    public Task<string?> CheckAsync(string groupId, IReadOnlyList<ConfigChange> changes, IReadOnlyDictionary<string, string> changed) =>
        Task.FromResult(
            changes.FirstOrDefault(IsNew) is { } change && !routes.AreAllUpgraded
                ? $"{change.Name}={change.Value} needs all silos to be upgraded. Finish the upgrade, and try again."
                : null
        );

    public ValueTask<TopicReply?> CheckAsync(TopicChange change) =>
        new(
            change is TopicChange.Configure(var topic, var wanted, _, IsByMirror: false)
            && wanted.TryGetValue(TopicConfigs.DeletesFinished, out string? value)
            && value != topic?.Configs.GetValueOrDefault(TopicConfigs.DeletesFinished)
            && !routes.AreAllUpgraded
                ? TopicReply.Refused(
                    ErrorCode.InvalidConfig,
                    $"{TopicConfigs.DeletesFinished} needs all silos to be upgraded. Finish the upgrade, and try again."
                )
                : null
        );

    public ValueTask<StoredTopic> ProtectAsync(string name, StoredTopic stored) => new(stored);

    private static bool IsNew(ConfigChange change) =>
        change.Value is { } value
        && (
            change.Name is ShareConfigs.RetentionWaits or ShareConfigs.RetainedBytesMax
            || (change.Name == ShareConfigs.OffsetReset && value.Split(':') is [_, var duration] && duration.Any(char.IsLower))
        );
}
