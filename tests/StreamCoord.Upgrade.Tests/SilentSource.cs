using System.Net;
using System.Net.Sockets;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Upgrade.Tests;

/// <summary>
/// Stands in for the source of an old mirror. Even a paused mirror asks its source, whose address may be another program's on this machine.
/// </summary>
internal sealed class SilentSource : RemoteClusters, IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public SilentSource()
        : base((_, _) => throw new NotSupportedException(), TimeProvider.System) => _listener.Start();

    /// <summary>The servers that a mirror has stored; null until one has started.</summary>
    public string? Servers { get; private set; }

    public override KafkaCluster Open(MirrorSource access, ClusterRole role)
    {
        Servers = access.Servers;
        return base.Open(access with { Servers = $"{_listener.LocalEndpoint}" }, role);
    }

    public void Dispose() => _listener.Dispose();
}
