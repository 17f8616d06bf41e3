using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Describes the znode clients of one silo. Key: the node.</summary>
[Alias("StreamCoord.ITreeClientsGrain")]
internal interface ITreeClientsGrain : IGrainWithStringKey
{
    [Alias("ListClients")]
    Task<SessionClient[]> ListClients();

    [Alias("ListWatches")]
    Task<ClientWatch[]> ListWatches(string path);
}

/// <summary>Where and when the client of a session connected.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SessionClient")]
internal sealed record SessionClient(
    [property: Id(0)] SessionId Session,
    [property: Id(1)] string Address,
    [property: Id(2)] NodeId Broker,
    [property: Id(3)] long ConnectedMs
);
