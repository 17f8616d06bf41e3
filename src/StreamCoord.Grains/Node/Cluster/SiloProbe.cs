using System.Net;
using System.Net.Sockets;

namespace StreamCoord.Grains.Cluster;

/// <summary>Checks a silo over a new connection. After a network fault, that works before the existing ones have recovered.</summary>
internal static class SiloProbe
{
    /// <summary>The kernel accepts connections for a paused process too, so the silo must also send something or close.</summary>
    public static async Task<bool> AnswersAsync(IPEndPoint endpoint, TimeSpan timeout, TimeProvider time)
    {
        using var limit = new CancellationTokenSource(timeout, time);
        try
        {
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endpoint, limit.Token);
            socket.Shutdown(SocketShutdown.Send);
            await ReceiveOrResetAsync(socket, limit.Token);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private static async Task ReceiveOrResetAsync(Socket socket, CancellationToken limit)
    {
        try
        {
            await socket.ReceiveAsync(new byte[1], limit);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionReset)
        {
            // Orleans aborts a connection that ends without a greeting.
        }
    }
}
