using System.Net;
using System.Net.Sockets;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Silo.Hosting;

namespace StreamCoord.Silo.Options;

/// <summary>Derives a silo's listeners from Cluster:Nodes, so that <c>--node</c> and <c>--cluster</c> are enough to start it.</summary>
internal static class ClusterDefaults
{
    /// <summary>Sets each listener that is not configured to this machine's address in the cluster.</summary>
    /// <exception cref="StartRefusedException">That address cannot be determined.</exception>
    public static async Task ApplyAsync(IConfiguration configuration)
    {
        var settings = new SettingsReader(configuration);
        if (ClusterSettings.Read(settings) is not { Nodes.Count: > 0 } cluster)
        {
            return;
        }
        IPEndPoint?[] listed = await Task.WhenAll(cluster.Nodes.Select(ResolveAsync));
        IPAddress? configured = (cluster.Endpoint ?? settings.OptionalEndpoint(ListenerOptions.SiloKey))?.Address;
        int node = NodeOptions.Read(settings).NodeId.Value;
        IPEndPoint?[] own = [.. listed.Select(each => each is not null && IsOwn(each.Address) ? each : null)];
        IPEndPoint self = cluster.Endpoint
            ?? FindListed(own, node)
            ?? new IPEndPoint(configured ?? RouteTo(listed, cluster), cluster.Nodes[0].Port);
        // Silos that share an address take consecutive ports.
        int offset = listed.Any(each => each?.Address.Equals(self.Address) == true && each.Port != self.Port)
            ? Math.Clamp(node - 1, 0, 1_000)
            : 0;

        IConfigurationSection section = configuration.GetSection("StreamCoord");
        section[ClusterSettings.EndpointKey] = self.ToString();
        var unconfigured = new SettingsReader(new ConfigurationBuilder().Build());
        foreach ((string key, IPEndPoint standard) in ListenerOptions.Read(unconfigured, TlsSettings.Read(unconfigured)).All)
        {
            if (section[key] is null && (key != KafkaListenerSettings.EndpointKey || section["Kafka:Listeners"] is null))
            {
                section[key] = new IPEndPoint(self.Address, standard.Port + offset).ToString();
            }
            else if (section[key] is [':', .. var port])
            {
                section[key] = new IPEndPoint(self.Address, 0).ToString()[..^1] + port;
            }
        }

        // Debian resolves a machine's own name to a loopback address, which other machines cannot reach.
        bool IsOwn(IPAddress address) =>
            configured?.Equals(address)
            ?? (
                IsLocal(address)
                && (!IPAddress.IsLoopback(address) || listed.All(each => each is null || IPAddress.IsLoopback(each.Address)))
            );
    }

    private static bool IsLocal(IPAddress address) => Ports.IsFree(new IPEndPoint(address, 0));

    private static async Task<IPEndPoint?> ResolveAsync(DnsEndPoint name) =>
        (await Survey.ResolveAsync(name.Host))
            .OrderBy(address => address.AddressFamily)
            .ThenByDescending(IsLocal)
            .Select(address => new IPEndPoint(address, name.Port))
            .FirstOrDefault();

    private static IPEndPoint? FindListed(IPEndPoint?[] own, int node) =>
        own.OfType<IPEndPoint>().ToArray() switch
        {
            [] => null,
            [var only] => only,
            _ => own.ElementAtOrDefault(node - 1)
                ?? throw new StartRefusedException(
                    $"Several addresses in StreamCoord:Cluster:Nodes belong to this machine, but the one at position {node} does not. "
                        + $"List the silos in the order of their node ids, from 1, or set StreamCoord:{ClusterSettings.EndpointKey}."
                ),
        };

    // Connecting a UDP socket selects the source address without sending anything.
    private static IPAddress RouteTo(IPEndPoint?[] listed, ClusterSettings cluster)
    {
        foreach (IPEndPoint other in listed.OfType<IPEndPoint>().Where(each => !IPAddress.IsLoopback(each.Address)))
        {
            try
            {
                using var socket = new Socket(other.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
                socket.Connect(other);
                return ((IPEndPoint)socket.LocalEndPoint!).Address;
            }
            catch (SocketException)
            {
                // There is no route to this one.
            }
        }
        throw SettingsReader.Refuse(
            ClusterSettings.NodesKey,
            string.Join(',', cluster.Nodes.Select(name => name.Host)),
            $"none of these can be resolved and reached; correct them, or set StreamCoord:{ClusterSettings.EndpointKey} to wait for them"
        );
    }
}
