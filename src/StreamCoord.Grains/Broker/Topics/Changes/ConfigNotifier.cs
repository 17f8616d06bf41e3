using Microsoft.Extensions.Logging;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>Makes a topic's replicas on all silos apply its stored configuration.</summary>
internal sealed partial class ConfigNotifier(
    ReplicaConfigs thisNode,
    RemoteReplicaConfigs otherNodes,
    IGrainFactory grains,
    ILogger<TopicGrain> logger
)
{
    public async Task NotifyPartitionsAsync(OwnedTopic own)
    {
        StoredTopic stored = own.Stored!;
        TopicDescription topic = own.Topic! with { Configs = stored.Configs };
        own.Topic = topic;
        own.ToldConfig = stored.Written.Zxid;
        try
        {
            // These partition grains are on this silo, whichever silo leads. They open its unused replicas, so that jobs see the change.
            await Task.WhenAll(
                thisNode.RefreshAsync(own.Name),
                grains.ForEachPartitionAsync(own.Name, topic.Partitions.Count, partition => partition.Reconfigure()),
                otherNodes.RefreshAsync(own.Name)
            );
        }
        catch (Exception failure)
        {
            // The configuration is durable; a silo that missed it learns of it from the tree.
            LogFailedReconfiguration(logger, failure, own.Name);
        }
    }

    [LoggerMessage(2202, LogLevel.Warning, "Not every partition of topic {Topic} has applied the new configuration.")]
    private static partial void LogFailedReconfiguration(ILogger logger, Exception failure, string topic);
}
