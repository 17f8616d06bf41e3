using StreamCoord.Grains.Groups;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Refuses what an older silo does not know while one runs. It would ignore the group's whole configuration, and drop failed jobs.
/// Thread-safe.
/// </summary>
internal sealed class QueueConfigCheck(ShareRoutes routes) : IGroupConfigRule
{
    public Task<string?> CheckAsync(string groupId, IReadOnlyList<ConfigChange> changes, IReadOnlyDictionary<string, string> changed) =>
        Task.FromResult(
            changes.FirstOrDefault(IsNew) is { } change && !routes.AreAllUpgraded
                ? $"{change.Name}={change.Value} needs all silos to be upgraded. Finish the upgrade, and try again."
                : null
        );

    private static bool IsNew(ConfigChange change) =>
        change.Value is { } value
        && (
            change.Name is ShareConfigs.RetentionWaits or ShareConfigs.RetainedBytesMax
            || (change.Name == ShareConfigs.OffsetReset && value.Split(':') is [_, var duration] && duration.Any(char.IsLower))
        );
}
