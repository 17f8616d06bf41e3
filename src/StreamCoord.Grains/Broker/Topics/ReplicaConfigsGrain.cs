using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Topics;

/// <summary>Lets a topic's grain wait until a node has applied a change of its configuration. Key: the node.</summary>
[Alias("StreamCoord.IReplicaConfigsGrain")]
internal interface IReplicaConfigsGrain : IGrainWithStringKey
{
    /// <summary>Reads the topic's configuration and applies it to the node's replicas. Late and duplicate calls are harmless.</summary>
    [Alias("Refresh")]
    Task Refresh(string topic);
}

/// <inheritdoc cref="IReplicaConfigsGrain"/>
[Reentrant, NodePlacement, GrainType("replica-configs")]
internal sealed class ReplicaConfigsGrain(ReplicaConfigs configs) : Grain, IReplicaConfigsGrain
{
    public Task Refresh(string topic) => configs.RefreshAsync(topic);
}

/// <summary>Calls <see cref="IReplicaConfigsGrain"/> on the other live nodes. Thread-safe.</summary>
internal sealed class RemoteReplicaConfigs(IGrainFactory grains, IClusterNodes nodes, TimeProvider time)
{
    /// <summary>A frozen silo must not hold up changes. It learns of them from the tree.</summary>
    private static readonly TimeSpan WaitLimit = TimeSpan.FromSeconds(3);

    public Task RefreshAsync(string topic) =>
        Task.WhenAll(
                nodes
                    .Running.Where(node => node != nodes.Self)
                    .Select(node => grains.GetGrain<IReplicaConfigsGrain>(NodeKey.Of(node, "")).Refresh(topic))
            )
            .WaitAsync(WaitLimit, time);
}
