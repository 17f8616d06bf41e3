using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Sockets;

/// <summary>
/// A Kestrel or Orleans connection on <see cref="NetworkThreads"/>. Owns its socket. It does not read ahead, so only a reader learns that
/// the peer has left; <see cref="BaseConnectionContext.ConnectionClosed"/> signals an abort or the disposal.
/// </summary>
/// <remarks>Use either the stream or the pipes. The pipes hold buffers only while they have bytes.</remarks>
internal sealed class PolledConnection : DefaultConnectionContext, IDuplexPipe
{
    private static readonly StreamPipeReaderOptions Reads = new(bufferSize: 64 * 1024, leaveOpen: true, useZeroByteReads: true);

    // Never disposed, because the connection may be aborted at any time.
    private readonly CancellationTokenSource _aborted = new();

    /// <summary>Takes over a connected socket, which must not have been used asynchronously.</summary>
    public PolledConnection(Socket socket, NetworkThreads threads)
    {
        socket.NoDelay = true;
        (LocalEndPoint, RemoteEndPoint) = (socket.LocalEndPoint, socket.RemoteEndPoint);
        (Stream, Transport, ConnectionClosed) = (threads.Adopt(socket), this, _aborted.Token);
        (Input, Output) = (PipeReader.Create(Stream, Reads), new ConnectionWriter(Stream, threads.WriteBufferBytes));
    }

    public NetworkStream Stream { get; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    /// <summary>Asks Linux whether the peer has closed the connection. A read would notice that only after all earlier bytes.</summary>
    public bool HasPeerClosed()
    {
        const int TcpInfo = 11;
        const byte Established = 1;
        Span<byte> state = stackalloc byte[1];
        try
        {
            return OperatingSystem.IsLinux()
                && Stream.Socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, state) == 1
                && state[0] != Established;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _ = _aborted.CancelAsync();
        Stream.Dispose();
    }

    public override async ValueTask DisposeAsync()
    {
        await Stream.DisposeAsync().ConfigureAwait(false);
        _ = _aborted.CancelAsync();
        await base.DisposeAsync().ConfigureAwait(false);
    }
}
