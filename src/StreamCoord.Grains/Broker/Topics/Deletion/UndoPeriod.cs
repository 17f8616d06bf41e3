using StreamCoord.Backups;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Topics;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Topics;

/// <inheritdoc cref="IUndoPeriod"/>
internal sealed class UndoPeriod(BrokerSettingsInForce settings, LeadershipCache rows, DiskWatch disks, IUndoSpace space) : IUndoPeriod
{
    public async Task<long> FindMsAsync(TopicId topicId, IReadOnlyDictionary<string, string> configs)
    {
        await settings.Loaded;
        return IsRestoring(configs) || await FindObstacleAsync(topicId, configs) is not null ? 0 : FindWantedMs(configs);
    }

    public async Task<string?> FindObstacleAsync(TopicId topicId, IReadOnlyDictionary<string, string> configs)
    {
        await settings.Loaded;
        return IsRestoring(configs) || FindWantedMs(configs) == 0
            ? null
            : FindObstacle(topicId, configs) ?? await FindShortageAsync(topicId);
    }

    // Such a topic has nothing that its backup lacks.
    private static bool IsRestoring(IReadOnlyDictionary<string, string> configs) => RestoreMark.IdOf(configs) is not null;

    // A mirror's topic could return neither to its mirror nor, without a promotion, to clients.
    private string? FindObstacle(TopicId topicId, IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Value(configs, TopicConfigs.Mirror) is not "" and var mirror ? $"the mirror '{mirror}' writes it"
        : rows.RowsOf(topicId).SelectMany(row => row.Replicas).ToArray() is [_, ..] holders && holders.All(disks.IsRefusing)
            ? "all of its disks are full or failing"
        : null;

    private async Task<string?> FindShortageAsync(TopicId topicId) =>
        await space.FindShortNodeAsync(topicId, rows.RowsOf(topicId).SelectMany(row => row.Replicas)) is { } node
            ? $"the disk of node {node} is short of space"
            : null;

    private long FindWantedMs(IReadOnlyDictionary<string, string> configs)
    {
        (BrokerSettingsInForce.Snapshot broker, StoredConfig own) = (settings.Latest, StoredConfig.Of(configs, TopicRules.CheckStored));
        long configuredMs = TopicConfigs.Number(broker.Settings.Complete(own.InForce), TopicConfigs.UndoMs);
        // The settings that are not understood may have asked for an undo, or forbidden the deletion.
        return broker.IsComplete && !own.IsIncomplete ? configuredMs : Math.Max(configuredMs, TimeSpan.MillisecondsPerDay);
    }
}
