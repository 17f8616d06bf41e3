using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using StreamCoord.Sockets;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>The Kestrel transport that serves plaintext Kafka listeners on <see cref="NetworkThreads"/>. Thread-safe.</summary>
internal sealed class PolledTransport(IOptions<SocketTransportOptions> options, TimeProvider time)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    // More threads than cores, so that some are free while others validate large batches.
    private static readonly NetworkThreads Threads = new("kafka-net", Math.Min(2 * Environment.ProcessorCount + 2, 64));

    // Compared by reference, because several listeners may ask for any free port.
    private readonly ConditionalWeakTable<EndPoint, EndPoint> _claimed = [];

    /// <summary>Makes Kestrel bind an endpoint with this transport, where the platform supports it.</summary>
    public void Claim(EndPoint endpoint) => _claimed.TryAdd(endpoint, endpoint);

    public bool CanBind(EndPoint endpoint) => NetworkThreads.IsSupported && endpoint is IPEndPoint && _claimed.TryGetValue(endpoint, out _);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = options.Value.CreateBoundListenSocket(endpoint);
            socket.Listen(options.Value.Backlog);
            return new(new Listener(socket, time));
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(failure.Message, failure);
        }
    }

    private sealed class Listener(Socket socket, TimeProvider time) : IConnectionListener
    {
        private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken);
                    accepted.NoDelay = true;
                    return new PolledConnection((accepted.LocalEndPoint, accepted.RemoteEndPoint), (PolledStream)Threads.Adopt(accepted));
                }
                catch (Exception end)
                    when (end is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
                {
                    return null;
                }
                catch (Exception failure) when (failure is SocketException or IOException)
                {
                    // The client has left, or the process has no free file descriptor.
                    accepted?.Dispose();
                    await Task.Delay(RetryDelay, time, cancellationToken);
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            return default;
        }
    }
}
