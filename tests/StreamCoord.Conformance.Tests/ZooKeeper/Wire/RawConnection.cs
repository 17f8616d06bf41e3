using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.ZooKeeper.Wire;

/// <summary>A socket that sends and receives frames. Every wait has a timeout. Supports one sender and one reader at a time.</summary>
internal sealed class RawConnection : IDisposable
{
    private const int ReplyBytesMax = 16 << 20;
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    private readonly Socket _socket;
    private readonly NetworkStream _stream;
    private int _xid;

    private RawConnection(Socket socket)
    {
        _socket = socket;
        _stream = new NetworkStream(socket, ownsSocket: true);
    }

    public static async Task<RawConnection> OpenAsync(string address, int? receiveBufferBytes = null)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (receiveBufferBytes is { } bytes)
        {
            socket.ReceiveBufferSize = bytes;
        }
        await socket.ConnectAsync(IPEndPoint.Parse(address)).WaitAsync(Limit);
        return new RawConnection(socket);
    }

    /// <summary>Connects and sends the handshake. The reply is null if the server closed the connection.</summary>
    public static async Task<(RawConnection Connection, ConnectReply? Reply)> ConnectAsync(string address, ConnectRequest request)
    {
        RawConnection connection = await OpenAsync(address);
        await connection.SendAsync(request.ToFrame());
        byte[]? reply = await connection.ReadAsync();
        return (connection, reply is null ? null : ConnectReply.Parse(reply));
    }

    /// <summary>Sends a request; returns its xid.</summary>
    public async Task<int> SendAsync(Request request)
    {
        int xid = request.Xid ?? ++_xid;
        await SendAsync(request.ToFrame(xid));
        return xid;
    }

    /// <summary>Sends several requests in one write and returns their xids.</summary>
    public async Task<int[]> SendAsync(IReadOnlyList<Request> requests)
    {
        int[] xids = [.. requests.Select(request => request.Xid ?? ++_xid)];
        await SendAsync([.. requests.Zip(xids).SelectMany(pair => pair.First.ToFrame(pair.Second))]);
        return xids;
    }

    /// <summary>Sends raw bytes. If the server has closed the connection, the next read reports it.</summary>
    public async Task SendAsync(byte[] bytes)
    {
        try
        {
            await _stream.WriteAsync(bytes).AsTask().WaitAsync(Limit);
        }
        catch (IOException)
        {
            // Closed.
        }
    }

    /// <summary>Shuts down the sending side of the connection.</summary>
    public void EndSending() => _socket.Shutdown(SocketShutdown.Send);

    /// <summary>The next frame without its length; null when the server has closed the connection.</summary>
    public async Task<byte[]?> ReadAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            byte[] length = new byte[4];
            await _stream.ReadExactlyAsync(length, limit.Token);
            int bytes = BinaryPrimitives.ReadInt32BigEndian(length);
            Assert.InRange(bytes, 0, ReplyBytesMax);
            byte[] frame = new byte[bytes];
            await _stream.ReadExactlyAsync(frame, limit.Token);
            return frame;
        }
        catch (IOException)
        {
            return null; // A reset counts as a close. End of stream is also an IOException.
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"The server neither answered nor closed the connection within {Limit}.");
        }
    }

    /// <summary>Reads unframed bytes until the server closes the connection.</summary>
    public async Task<byte[]> ReadToEndAsync()
    {
        using var limit = new CancellationTokenSource(Limit);
        using var bytes = new MemoryStream();
        try
        {
            await _stream.CopyToAsync(bytes, limit.Token);
        }
        catch (IOException)
        {
            // Keep the data received before the reset.
        }
        return bytes.ToArray();
    }

    public void Dispose() => _stream.Dispose();
}
