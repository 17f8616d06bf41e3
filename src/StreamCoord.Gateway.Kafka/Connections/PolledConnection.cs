using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using StreamCoord.Sockets;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>
/// A connection of <see cref="PolledTransport"/>. Owns its stream. It does not read ahead, so only a reader learns that the client has
/// left; <see cref="BaseConnectionContext.ConnectionClosed"/> signals an abort.
/// </summary>
internal sealed class PolledConnection : DefaultConnectionContext, IDuplexPipe
{
    // Never disposed, because Kestrel may abort the connection at any time.
    private readonly CancellationTokenSource _aborted = new();

    public PolledConnection((EndPoint? Local, EndPoint? Remote) ends, PolledStream stream)
    {
        (LocalEndPoint, RemoteEndPoint) = ends;
        (Stream, Transport, ConnectionClosed) = (stream, this, _aborted.Token);
    }

    public PolledStream Stream { get; }

    // The pipes exist only for middleware that transforms the bytes. The gateway uses the stream.
    public PipeReader Input => field ??= PipeReader.Create(Stream, new StreamPipeReaderOptions(leaveOpen: true));

    public PipeWriter Output => field ??= PipeWriter.Create(Stream, new StreamPipeWriterOptions(leaveOpen: true));

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _ = _aborted.CancelAsync();
        Stream.Dispose();
    }

    public override async ValueTask DisposeAsync()
    {
        await Stream.DisposeAsync();
        await base.DisposeAsync();
    }
}
