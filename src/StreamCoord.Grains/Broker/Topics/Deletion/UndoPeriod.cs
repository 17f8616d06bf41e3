using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Topics;
using StreamCoord.Undo;

namespace StreamCoord.Grains.Topics;

/// <inheritdoc cref="IUndoPeriod"/>
internal sealed class UndoPeriod(BrokerSettingsInForce settings, CapabilityGate capabilities, LeadershipCache rows, DiskWatch disks)
    : IUndoPeriod
{
    public static CapabilityUse Use { get; } = Capability.Undo.For("Keeping a deleted topic");

    public async Task<long> FindMsAsync(TopicId topicId, IReadOnlyDictionary<string, string> configs)
    {
        await settings.Loaded;
        // A mirror's topic could return neither to its mirror nor, without a promotion, to clients.
        bool canKeep =
            TopicConfigs.Value(configs, TopicConfigs.Mirror) == ""
            && capabilities.FindObstacle(Use) is null
            && !rows.RowsOf(topicId).SelectMany(row => row.Replicas).Any(disks.IsRefusing);
        return canKeep
            ? TopicConfigs.Number(settings.Current.Complete(StoredConfig.Of(configs, TopicRules.CheckStored).InForce), TopicConfigs.UndoMs)
            : 0;
    }
}
