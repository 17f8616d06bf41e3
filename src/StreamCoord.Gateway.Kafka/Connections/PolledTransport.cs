using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using StreamCoord.Sockets;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>The Kestrel transport that serves Kafka listeners on <see cref="NetworkThreads"/>. Thread-safe.</summary>
internal sealed class PolledTransport(IOptions<SocketTransportOptions> options, TimeProvider time)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    private static readonly int ThreadCount = Math.Clamp(Environment.ProcessorCount, 2, 32);

    // Those on standby take over while the others validate large batches.
    private static readonly NetworkThreads Threads = new("kafka-net", ThreadCount, standbyCount: ThreadCount + 2);

    // Compared by reference, because several listeners may ask for any free port.
    private readonly ConditionalWeakTable<EndPoint, EndPoint> _claimed = [];

    /// <summary>Makes Kestrel bind an endpoint with this transport, where the platform supports it.</summary>
    public void Claim(EndPoint endpoint) => _claimed.TryAdd(endpoint, endpoint);

    public bool CanBind(EndPoint endpoint) => NetworkThreads.IsSupported && endpoint is IPEndPoint && _claimed.TryGetValue(endpoint, out _);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(PolledListener.Start(() => options.Value.CreateBoundListenSocket(endpoint), options.Value.Backlog, Threads, time));
}
