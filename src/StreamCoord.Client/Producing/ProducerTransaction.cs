using StreamCoord.Groups;
using StreamCoord.ZNodes;

namespace StreamCoord.Client;

/// <summary>
/// A transaction of a <see cref="Producer"/>. All records sent while it is open are committed atomically. Disposing an open transaction
/// aborts it.
/// </summary>
public sealed class ProducerTransaction : IAsyncDisposable
{
    private readonly Producer _producer;
    private bool _isEnded;

    internal ProducerTransaction(Producer producer) => _producer = producer;

    /// <summary>Adds a group's offsets to the transaction, so that they are committed atomically with its records.</summary>
    /// <param name="group">The committing member: <see cref="Consumer.GroupMetadata"/>.</param>
    /// <param name="offsets">For each partition the next offset to read: <see cref="Consumer.Positions"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The caller must then abort the transaction.</param>
    /// <exception cref="TransactionFailedException">The group rejected the offsets.</exception>
    /// <exception cref="ProducerFencedException">A newer producer with the same transactional id fenced this one.</exception>
    public Task SendOffsetsAsync(
        ConsumerGroupMetadata group,
        IReadOnlyList<OffsetToCommit> offsets,
        CancellationToken cancellationToken = default
    ) => _producer.SendOffsetsAsync(group, offsets, cancellationToken);

    /// <summary>
    /// Completes a job if the transaction commits, so that its results are written exactly once. No other worker gets the job until the
    /// transaction ends. An abort counts as a failed delivery.
    /// </summary>
    /// <param name="job">A job that is not acknowledged yet.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction can then only be aborted.</param>
    /// <exception cref="TransactionFailedException">The job's lock was lost. Abort the transaction.</exception>
    /// <exception cref="ProducerFencedException">A newer producer with the same transactional id fenced this one.</exception>
    public Task CompleteAsync(QueueJob job, CancellationToken cancellationToken = default) =>
        _producer.CompleteAsync(job, cancellationToken);

    /// <summary>
    /// Waits for the delivery of every send that was started, awaited or not, and commits. The decision is durable on completion. If the
    /// response is lost, call again to learn the outcome.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be committed.</param>
    /// <exception cref="TransactionFailedException">A record or offset was not delivered. Abort the transaction.</exception>
    /// <exception cref="ProducerFencedException">A newer producer fenced this one, or the transaction timed out.</exception>
    public async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        await _producer.CommitAsync(cancellationToken).ConfigureAwait(false);
        _isEnded = true;
    }

    /// <summary>
    /// Commits the records atomically with changes to the znode tree, even across failures. The records become visible to read_committed
    /// consumers shortly after the znode changes.
    /// </summary>
    /// <param name="session">The session that makes the znode changes.</param>
    /// <param name="operations">The changes, as for <see cref="ZNodeSession.MultiAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The outcome is then unknown.</param>
    /// <returns>The result of each operation in order; empty if the tree's response was lost.</returns>
    /// <exception cref="ZNodeException">
    /// An operation was rejected (see <see cref="ZNodeException.Results"/>). Nothing was applied, and the transaction has ended.
    /// </exception>
    /// <exception cref="TransactionFailedException">A record or offset was not delivered. Abort the transaction.</exception>
    /// <exception cref="ProducerFencedException">A newer producer fenced this one, or the transaction timed out.</exception>
    public async Task<IReadOnlyList<ZNodeReply>> CommitAsync(
        ZNodeSession session,
        IReadOnlyList<WriteOperation> operations,
        CancellationToken cancellationToken = default
    )
    {
        ZNodeReply reply = await CommitAsync(WriteAsync, operations, cancellationToken).ConfigureAwait(false);
        return reply.IsOk ? reply.Results ?? [] : throw ZNodeException.Of(reply);

        async Task<ZNodeReply> WriteAsync(MultiOperation multi)
        {
            try
            {
                return await session.WriteAsync(multi, cancellationToken).ConfigureAwait(false);
            }
            catch (ZNodeException failure)
            {
                return ZNodeReply.Refused(failure.Error, failure.Message);
            }
        }
    }

    /// <summary>Commits the records atomically with znode changes, for callers that have their own access to the tree.</summary>
    /// <param name="tree">
    /// Executes the changes. It must return <see cref="ZNodeError.ConnectionLoss"/> for an unknown outcome instead of throwing.
    /// </param>
    /// <param name="operations">The changes.</param>
    /// <param name="cancellationToken">Cancels the wait. The outcome is then unknown.</param>
    /// <returns>The results or the error. The transaction has ended in both cases.</returns>
    public async Task<ZNodeReply> CommitAsync(
        Func<MultiOperation, Task<ZNodeReply>> tree,
        IReadOnlyList<WriteOperation> operations,
        CancellationToken cancellationToken = default
    )
    {
        ZNodeReply reply = await _producer.CommitAsync(tree, operations, cancellationToken).ConfigureAwait(false);
        _isEnded = true;
        return reply;
    }

    /// <summary>Discards unsent records and aborts. The decision is durable on completion.</summary>
    /// <param name="cancellationToken">Cancels the wait. The cluster aborts the transaction when it times out.</param>
    public async Task AbortAsync(CancellationToken cancellationToken = default)
    {
        await _producer.AbortAsync(cancellationToken).ConfigureAwait(false);
        _isEnded = true;
    }

    /// <summary>Tries to abort the transaction if it is still open. If that fails, the cluster aborts it when it times out.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isEnded)
        {
            return;
        }
        _isEnded = true;
        try
        {
            await _producer.AbortAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is StreamCoordException or InvalidOperationException)
        {
            // Nothing more can be done: the producer is fenced, the cluster is unreachable, or a commit is in progress.
        }
    }
}
