using StreamCoord.ClientMetrics;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Lists the clients that push their metrics to a node. Key: the node.</summary>
[Alias("StreamCoord.INodeClientsGrain")]
internal interface INodeClientsGrain : IGrainWithStringKey
{
    [Alias("List")]
    Task<ClientReport[]> List();
}

/// <inheritdoc cref="INodeClientsGrain"/>
[NodePlacement, GrainType("node-clients")]
internal sealed class NodeClientsGrain(RecentClients clients) : Grain, INodeClientsGrain
{
    public Task<ClientReport[]> List() => Task.FromResult(clients.List());
}
