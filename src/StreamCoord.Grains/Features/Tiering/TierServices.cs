using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Tiering;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tiering;

/// <summary>What the tiered partitions of a silo share. Thread-safe.</summary>
internal sealed record TierServices(
    Tier Tier,
    TierCatalog Catalog,
    TierFolder Folder,
    TierReplicas Replicas,
    TopicStore Topics,
    ITopicNames Names,
    TimeProvider Time,
    Attempts Attempts
) : ITierCluster
{
    ITierCatalog ITierCluster.Catalog => Catalog;

    public string? KnownFolder => Folder.Known;

    public string? FindName(TopicId topicId) => Names.FindName(topicId);

    public Task<IReadOnlyList<ReplicaRecords>> ListFollowersAsync(TierPartition partition) => Replicas.ListFollowersAsync(partition);

    public async Task<bool> IsTieringOffAsync(TopicId topicId)
    {
        await Catalog.SyncAsync();
        return FindName(topicId) is { } name && await Topics.ReadAsync(name) is { } topic && !TierConfigs.IsEnabled(topic.Configs);
    }
}
