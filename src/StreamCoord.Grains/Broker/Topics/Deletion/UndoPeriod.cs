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
        NodeId[] holders = [.. rows.RowsOf(topicId).SelectMany(row => row.Replicas)];
        // A mirror's topic could return neither to its mirror nor, without a promotion, to clients.
        if (
            TopicConfigs.Value(configs, TopicConfigs.Mirror) != ""
            || capabilities.FindObstacle(Use) is not null
            || (holders is not [] && holders.All(disks.IsRefusing))
        )
        {
            return 0;
        }
        (BrokerSettingsInForce.Snapshot broker, StoredConfig own) = (settings.Latest, StoredConfig.Of(configs, TopicRules.CheckStored));
        long configuredMs = TopicConfigs.Number(broker.Settings.Complete(own.InForce), TopicConfigs.UndoMs);
        // The settings that are not understood may have asked for an undo, or forbidden the deletion.
        return broker.IsComplete && !own.IsIncomplete ? configuredMs : Math.Max(configuredMs, TimeSpan.MillisecondsPerDay);
    }
}
