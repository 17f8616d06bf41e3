using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>The Kestrel transport that serves Kafka and ZooKeeper listeners on <see cref="NetworkThreads"/>. Thread-safe.</summary>
internal sealed class PolledTransport(IOptions<SocketTransportOptions> options, TimeProvider time)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    private static readonly int ThreadCount = Math.Clamp(Environment.ProcessorCount, 2, 32);

    // Compared by reference, because several listeners may ask for any free port.
    private readonly ConditionalWeakTable<EndPoint, NetworkThreads> _claimed = [];

    /// <summary>Those on standby take over while the others validate large batches.</summary>
    public static NetworkThreads Kafka { get; } = new("kafka-net", ThreadCount, standbyCount: ThreadCount + 2);

    /// <summary>Separate, so that no znode waits for records. Its write buffers are small, because it has many clients.</summary>
    public static NetworkThreads ZooKeeper { get; } = new("zookeeper-net", ThreadCount) { WriteBufferBytes = 64 * 1024 };

    /// <summary>Makes Kestrel bind an endpoint with this transport, where the platform supports it.</summary>
    public void Claim(EndPoint endpoint, NetworkThreads threads) => _claimed.TryAdd(endpoint, threads);

    public bool CanBind(EndPoint endpoint) => NetworkThreads.IsSupported && endpoint is IPEndPoint && _claimed.TryGetValue(endpoint, out _);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        _claimed.TryGetValue(endpoint, out NetworkThreads? threads)
            ? new(PolledListener.Start(() => options.Value.CreateBoundListenSocket(endpoint), options.Value.Backlog, threads, time))
            : throw new InvalidOperationException($"{endpoint} was not claimed.");
}
