using System.IO.Pipelines;

namespace StreamCoord.Sockets;

/// <summary>A pipe writer on a connection's stream, which can be completed and cancelled in any order without an exception.</summary>
/// <remarks>
/// Orleans does both while it closes a connection. After an exception it stops halfway: the socket stays open without a reader, and the
/// peer's calls on it time out. .NET's own stream writer throws if it is cancelled after completion. On completion it also sends again what
/// a failed or cancelled flush has left, although the peer may have received a part of it.
/// </remarks>
internal sealed class ConnectionWriter(Stream stream, int bufferBytes) : PipeWriter
{
    private readonly PipeWriter _writer = Create(stream, new StreamPipeWriterOptions(minimumBufferSize: bufferBytes, leaveOpen: true));

    public override bool CanGetUnflushedBytes => _writer.CanGetUnflushedBytes;

    public override long UnflushedBytes => _writer.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _writer.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _writer.GetSpan(sizeHint);

    public override void Advance(int bytes) => _writer.Advance(bytes);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        _writer.FlushAsync(cancellationToken);

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) =>
        _writer.WriteAsync(source, cancellationToken);

    public override void CancelPendingFlush()
    {
        try
        {
            _writer.CancelPendingFlush();
        }
        catch (ObjectDisposedException)
        {
            // The writer is complete, so no flush is pending.
        }
    }

    /// <summary>Drops the bytes that were not flushed.</summary>
    public override void Complete(Exception? exception = null) =>
        _writer.Complete(exception ?? new IOException("The connection is closed."));
}
