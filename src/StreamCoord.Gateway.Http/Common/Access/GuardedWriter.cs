using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace StreamCoord.Gateway.Http;

/// <summary>Applies a <see cref="TransferGuard"/> to a response body. One writer at a time.</summary>
internal sealed class GuardedWriter(IHttpResponseBodyFeature inner, TransferGuard guard) : PipeWriter, IHttpResponseBodyFeature
{
    private long _written;
    private Stream? _stream;

    /// <inheritdoc/>
    public Stream Stream => _stream ??= AsStream(leaveOpen: true);

    /// <inheritdoc/>
    public PipeWriter Writer => this;

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => inner.Writer.CanGetUnflushedBytes;

    /// <inheritdoc/>
    public override long UnflushedBytes => inner.Writer.UnflushedBytes;

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.Writer.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => inner.Writer.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        inner.Writer.Advance(bytes);
        _written += bytes;
    }

    /// <inheritdoc/>
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        await guard.PassAsync(cancellationToken);
        FlushResult result = await inner.Writer.FlushAsync(cancellationToken);
        Count();
        return result;
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => inner.Writer.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null)
    {
        Count();
        inner.Writer.Complete(exception);
    }

    /// <inheritdoc/>
    public void DisableBuffering() => inner.DisableBuffering();

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken = default) => inner.StartAsync(cancellationToken);

    /// <inheritdoc/>
    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        inner.SendFileAsync(path, offset, count, cancellationToken);

    /// <inheritdoc/>
    public Task CompleteAsync()
    {
        Count();
        return inner.CompleteAsync();
    }

    private void Count()
    {
        guard.Count(_written);
        _written = 0;
    }
}
