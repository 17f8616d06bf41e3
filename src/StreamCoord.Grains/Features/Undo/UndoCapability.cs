using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Undo;

/// <summary>Keeps older silos out while a topic is kept, or the cluster has a setting for deletions.</summary>
internal sealed class UndoCapability(DeletedTopicCache deleted, BrokerSettingsInForce settings) : ICapabilityUser
{
    public async Task<IEnumerable<Capability>> ListUsedAsync()
    {
        await settings.Loaded;
        bool isSet = settings.Current.OfAllBrokers.Keys.Any(name => name is TopicConfigs.UndoMs or BrokerConfigTable.DeleteTopics);
        return isSet || deleted.Kept.Any() ? [Capability.Undo] : [];
    }
}
