using StreamCoord.Client.Calls;
using StreamCoord.Transactions;

namespace StreamCoord.Client.Producing;

/// <summary>
/// Provides the identity of a non-transactional producer. An idempotent producer gets a new id whenever its sequence numbers become
/// uncertain. A non-idempotent producer has no id.
/// </summary>
internal sealed class IdempotentIdentities(GrainCalls calls, bool isIdempotent) : IProducerIdentities, IDisposable
{
    // Allows one producer id request at a time.
    private readonly SemaphoreSlim _gate = new(1, 1);

    // Null when a new id is needed. Set under _gate; read and cleared without it.
    private volatile ProducerIdentity? _current = isIdempotent ? null : ProducerIdentity.None;

    /// <inheritdoc/>
    public ValueTask<ProducerIdentity> GetAsync(TimeSpan patience, CancellationToken cancellationToken) =>
        _current is { } current ? new(current) : AskWithinAsync(patience, cancellationToken);

    /// <inheritdoc/>
    public void Failed(ProducerIdentity? identity, BatchFailure failure)
    {
        bool isNumberLost = failure.MayBeWritten || failure.Code is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidProducerEpoch;
        if (isIdempotent && isNumberLost && identity is not null && ReferenceEquals(_current, identity))
        {
            _current = null;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _gate.Dispose();

    private async ValueTask<ProducerIdentity> AskWithinAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        using var limit = new CancellationTokenSource(patience, calls.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        try
        {
            return await AskAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new StreamCoordException(
                ErrorCode.RequestTimedOut,
                "The cluster did not issue a producer id in time. Check that a silo is reachable."
            );
        }
    }

    private async ValueTask<ProducerIdentity> AskAsync(CancellationToken cancellationToken)
    {
        await _gate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_current is { } current)
            {
                return current;
            }
            ProducerReply reply = await calls
                .AskAsync(grains => grains.GetGrain<IProducerIdGrain>(0).Next(), reply => reply.Error, cancellationToken)
                .ConfigureAwait(false);
            GrainCalls.Require(reply.Error, reply.Message);
            ProducerIdentity fresh = new(reply.ProducerId, reply.ProducerEpoch, null);
            _current = fresh;
            return fresh;
        }
        finally
        {
            _gate.Release();
        }
    }
}
