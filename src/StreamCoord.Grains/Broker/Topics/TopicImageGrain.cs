using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Topics;

/// <summary>Lets a topic's grain wait until a node's list of topics shows a change. Key: the node.</summary>
[Alias("StreamCoord.ITopicImageGrain")]
internal interface ITopicImageGrain : IGrainWithStringKey
{
    /// <summary>Reads a topic into the node's <see cref="TopicImages"/>. Late and duplicate calls are harmless.</summary>
    [Alias("Refresh")]
    Task Refresh(string topic);
}

/// <inheritdoc cref="ITopicImageGrain"/>
[Reentrant, NodePlacement, GrainType("topic-image")]
internal sealed class TopicImageGrain(ReplicaConfigs tree, TopicImages? images = null) : Grain, ITopicImageGrain
{
    public async Task Refresh(string topic)
    {
        if (images is not null)
        {
            await tree.SyncAsync();
            await images.RefreshAsync(topic);
        }
    }
}

/// <summary>Calls <see cref="ITopicImageGrain"/> on all live nodes, because any of them may answer the client. Thread-safe.</summary>
internal sealed class NodeTopicImages(IGrainFactory grains, IClusterNodes nodes, Attempts attempts, TimeProvider time)
{
    /// <summary>A frozen silo must not hold up changes. It learns of them from the tree.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(3);

    /// <summary>Waits for the nodes that respond. Does not fail.</summary>
    public Task RefreshAsync(string topic) =>
        attempts.TryAsync(() =>
            Task.WhenAll(nodes.Running.Select(node => grains.GetGrain<ITopicImageGrain>(NodeKey.Of(node, "")).Refresh(topic)))
                .WaitAsync(WaitLimit, time)
        );
}
