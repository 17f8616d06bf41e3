using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Brokers;

/// <summary>Reports a broker's configurations. Key: the node.</summary>
[Alias("StreamCoord.INodeConfigsGrain")]
internal interface INodeConfigsGrain : IGrainWithStringKey
{
    [Alias("List")]
    Task<BrokerConfig[]> List();
}

/// <inheritdoc cref="INodeConfigsGrain"/>
[NodePlacement, GrainType(TypeName), Version]
internal sealed class NodeConfigsGrain(Lazy<IEnumerable<IBroker>> own) : Grain, INodeConfigsGrain
{
    private const string TypeName = "node-configs";

    public static GrainType Type { get; } = GrainType.Create(TypeName);

    // Orleans cannot serialize the lists that the compiler makes for collection expressions.
    public Task<BrokerConfig[]> List() =>
        Task.FromResult(
            own.Value.SelectMany(broker => broker.Configs).Select(config => config with { Set = config.Set.ToArray() }).ToArray()
        );
}

/// <inheritdoc cref="IRemoteConfigs"/>
internal sealed class RemoteConfigs(IGrainFactory grains, IClusterNodes nodes) : IRemoteConfigs
{
    public async Task<IReadOnlyList<BrokerConfig>?> FindAsync(NodeId node) =>
        nodes.Running.Contains(node) ? await grains.GetGrain<INodeConfigsGrain>(NodeKey.Of(node, "")).List() : null;
}
