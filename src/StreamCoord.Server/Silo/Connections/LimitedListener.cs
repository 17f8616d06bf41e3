using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using StreamCoord.Memory;

namespace StreamCoord.Silo.Connections;

/// <summary>Closes a connection beyond the limit before it accepts the next. Middleware would run only after a whole burst.</summary>
internal sealed class LimitedListener(IConnectionListener inner, ClientLimit limit) : IConnectionListener
{
    private const int KeepAliveSeconds = 60;

    public EndPoint EndPoint => inner.EndPoint;

    /// <summary>Binds a socket whose connections notice a client that has vanished.</summary>
    public static Socket Bind(EndPoint endpoint)
    {
        Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        return socket;
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (await inner.AcceptAsync(cancellationToken) is { } connection)
        {
            // With the port, so that an operator on the leaking client's machine still reaches the HTTP gateway.
            IPAddress? address = (connection.RemoteEndPoint as IPEndPoint)?.Address;
            string client =
                $"{(address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)} on port {((IPEndPoint)EndPoint).Port}";
            if (limit.TryAdd(client) is null)
            {
                connection.ConnectionClosed.Register(() => limit.Release(client));
                return connection;
            }
            connection.Abort();
            await connection.DisposeAsync();
        }
        return null;
    }

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => inner.UnbindAsync(cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    /// <summary>Wraps the transport that Kestrel would choose. Kestrel prefers the last one, so register it last.</summary>
    internal sealed class Factory(IServiceProvider services, ClientLimits limits)
        : IConnectionListenerFactory,
            IConnectionListenerFactorySelector
    {
        public bool CanBind(EndPoint endpoint) => endpoint is IPEndPoint;

        public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            IConnectionListenerFactory transport = services
                .GetServices<IConnectionListenerFactory>()
                .Last(each => each != this && (each as IConnectionListenerFactorySelector)?.CanBind(endpoint) != false);
            return new LimitedListener(await transport.BindAsync(endpoint, cancellationToken), limits.Connections);
        }
    }
}
