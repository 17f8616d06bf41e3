using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Sockets;

/// <summary>Accepts <see cref="PolledConnection"/>s for Kestrel or Orleans. Owns its socket.</summary>
internal sealed class PolledListener(Socket socket, NetworkThreads threads, TimeProvider time) : IConnectionListener
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

    /// <summary>Listens on the socket that <paramref name="bind"/> returns.</summary>
    /// <exception cref="AddressInUseException">Another socket has the port.</exception>
    public static PolledListener Start(Func<Socket> bind, int backlog, NetworkThreads threads, TimeProvider time)
    {
        try
        {
            Socket socket = bind();
            socket.Listen(backlog);
            return new PolledListener(socket, threads, time);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(failure.Message, failure);
        }
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        while (true)
        {
            Socket? accepted = null;
            try
            {
                accepted = await socket.AcceptAsync(cancellationToken).ConfigureAwait(false);
                return new PolledConnection(accepted, threads);
            }
            catch (Exception end) when (end is ObjectDisposedException or SocketException { SocketErrorCode: SocketError.OperationAborted })
            {
                return null;
            }
            catch (Exception failure) when (failure is SocketException or IOException)
            {
                // The client has left, or the process has no free file descriptor.
                accepted?.Dispose();
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(false);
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
