using System.Net;
using System.Net.Sockets;
using Orleans.Networking.Shared;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>What <see cref="SiloRoutes"/> and <see cref="SiloRelay"/> need of the cluster and its network. Immutable.</summary>
/// <param name="Self">This silo's endpoint.</param>
/// <param name="ListMembers">Returns all silos that membership knows, including the dead ones.</param>
/// <param name="Connect">Opens a direct connection, from the given address or else from any.</param>
/// <param name="Patience">How long connecting may take over a link that works.</param>
/// <param name="Time">The clock.</param>
internal sealed record SiloNetwork(
    IPEndPoint Self,
    Func<IEnumerable<ClusterMember>> ListMembers,
    Func<IPEndPoint, IPAddress?, CancellationToken, Task<PolledConnection>> Connect,
    TimeSpan Patience,
    TimeProvider Time
)
{
    /// <summary>Returns the silo at an endpoint, unless it is dead or unknown.</summary>
    public ClusterMember? FindLive(IPEndPoint endpoint) =>
        ListMembers().FirstOrDefault(member => member.Status != SiloStatus.Dead && member.SiloAddress.Endpoint.Equals(endpoint));

    /// <summary>Opens a direct connection. Returns null if that fails or takes longer than <see cref="Patience"/>.</summary>
    public async Task<PolledConnection?> TryConnectAsync(IPEndPoint endpoint, IPAddress? source = null)
    {
        using var limit = new CancellationTokenSource(Patience, Time);
        try
        {
            return await Connect(endpoint, source, limit.Token);
        }
        catch (Exception failure) when (failure is SocketConnectionException or SocketException or OperationCanceledException)
        {
            return null;
        }
    }
}
