using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace StreamCoord.Gateway.Http;

/// <summary>Applies a <see cref="TransferGuard"/> to a request body without copying it. One reader at a time.</summary>
internal sealed class GuardedReader(PipeReader inner, TransferGuard guard) : PipeReader, IRequestBodyPipeFeature
{
    private ReadResult _last;
    private long _known;

    /// <inheritdoc/>
    public PipeReader Reader => this;

    /// <inheritdoc/>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        _last = await inner.ReadAsync(cancellationToken);
        long fresh = _last.Buffer.Length - _known;
        if (fresh > 0)
        {
            try
            {
                await guard.PassAsync(cancellationToken);
            }
            catch
            {
                inner.AdvanceTo(_last.Buffer.End);
                throw;
            }
            guard.Count(fresh);
        }
        return _last;
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        // The guard may have to wait, so force the caller to use ReadAsync.
        result = default;
        return false;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _known = _last.Buffer.Slice(consumed).Length;
        inner.AdvanceTo(consumed, examined);
    }

    /// <inheritdoc/>
    public override void CancelPendingRead() => inner.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Complete(exception);
}
