using StreamCoord.Client.Calls;
using StreamCoord.Groups;
using StreamCoord.Transactions;

namespace StreamCoord.Client.Producing;

/// <summary>
/// The producer-side state of one transactional id: the identity, whether a transaction is open, and whether it can still commit. Senders
/// get their identity here and report failures. Safe for concurrent use, except that begin and end calls must not overlap.
/// </summary>
/// <remarks>
/// A transaction starts on the coordinator with its first batch or offset (KIP-890). Ending it yields a new identity, so its late batches
/// are rejected. An empty transaction ends locally.
/// </remarks>
internal sealed class TransactionLine(GrainCalls calls, string transactionalId, int timeoutMs) : IProducerIdentities
{
    // Guards all fields below.
    private readonly Lock _gate = new();

    // Null until InitAsync completes. Replaced whenever the coordinator ends a transaction.
    private ProducerIdentity? _identity;
    private TransactionStage _stage = TransactionStage.New;

    // The first failure of the current transaction. If set, the transaction cannot commit.
    private BatchFailure? _failure;

    // In the Ending stage: whether a commit was requested instead of an abort.
    private bool _isCommit;

    // Whether a batch or offset of the current transaction may have been sent.
    private bool _hasBegun;

    // The completions of jobs that are not confirmed yet.
    private int _completing;

    /// <summary>The transactional id.</summary>
    public string TransactionalId => transactionalId;

    /// <summary>The current stage.</summary>
    public TransactionStage Stage
    {
        get
        {
            lock (_gate)
            {
                return _stage;
            }
        }
    }

    /// <summary>Throws unless records may be sent.</summary>
    public void RequireOpen() => Require(TransactionStage.Open);

    /// <inheritdoc/>
    public ValueTask<ProducerIdentity> GetAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (_stage is not (TransactionStage.Open or TransactionStage.Ending) || _failure is not null)
            {
                return ValueTask.FromException<ProducerIdentity>(Refusal());
            }
            _hasBegun = true;
            return new(_identity!);
        }
    }

    /// <inheritdoc/>
    public void Failed(ProducerIdentity? identity, BatchFailure failure)
    {
        lock (_gate)
        {
            if (identity is null || !ReferenceEquals(identity, _identity))
            {
                return;
            }
            _failure ??= failure;
            if (failure.FencedId is not null)
            {
                _stage = TransactionStage.Fenced;
            }
        }
    }

    /// <summary>Keeps the open transaction from committing, because a call that belongs to it has failed.</summary>
    public void Fail(Exception cause)
    {
        ErrorCode code = (cause as StreamCoordException)?.Code ?? ErrorCode.OperationNotAttempted;
        lock (_gate)
        {
            _failure ??= new BatchFailure(code, $"A part of the transaction was not sent: {cause.Message}", MayBeWritten: false, cause);
        }
    }

    /// <summary>Acquires the transactional id, which fences the previous producer and aborts its open transaction.</summary>
    public async Task InitAsync(CancellationToken cancellationToken)
    {
        Require(TransactionStage.New);
        ProducerReply reply = await calls
            .AskAsync(
                grains => grains.GetGrain<ITransactionGrain>(transactionalId).InitProducer(new InitProducerRequest(timeoutMs, -1, -1)),
                reply => reply.Error,
                cancellationToken
            )
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        lock (_gate)
        {
            (_identity, _stage) = (new ProducerIdentity(reply.ProducerId, reply.ProducerEpoch, transactionalId), TransactionStage.Idle);
        }
    }

    /// <summary>Opens a transaction.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            RequireLocked(TransactionStage.Idle);
            (_stage, _failure, _hasBegun) = (TransactionStage.Open, null, false);
        }
    }

    /// <summary>Adds a group's offsets to the transaction. They take effect on commit.</summary>
    public async Task SendOffsetsAsync(
        ConsumerGroupMetadata group,
        IReadOnlyList<OffsetToCommit> offsets,
        CancellationToken cancellationToken
    )
    {
        ProducerIdentity identity;
        lock (_gate)
        {
            RequireLocked(TransactionStage.Open);
            (_hasBegun, identity) = (true, _identity!);
        }
        var request = new CommitTransactionOffsetsRequest(
            transactionalId,
            identity.ProducerId,
            identity.Epoch,
            Enters: true,
            new CommitOffsetsRequest(group.GenerationId, group.MemberId, group.InstanceId, -1, offsets)
        );
        try
        {
            OffsetsReply reply = await calls
                .AskAsync(
                    grains => grains.GetGrain<IConsumerGroupGrain>(group.GroupId).CommitTransactionOffsets(request),
                    ErrorOf,
                    cancellationToken
                )
                .ConfigureAwait(false);
            Check(ErrorOf(reply), reply.Message, identity);
        }
        catch (StreamCoordException failure) when (failure is not ProducerFencedException)
        {
            Failed(identity, new BatchFailure(failure.Code, failure.Message, MayBeWritten: true, failure));
            throw new TransactionFailedException(failure.Code, failure.Message, failure);
        }
        catch (OperationCanceledException cancelled)
        {
            Fail(cancelled);
            throw;
        }
    }

    /// <summary>Adds a job's completion to the transaction. Unless that is confirmed, the transaction cannot commit.</summary>
    public async Task CompleteAsync(QueueJob job, CancellationToken cancellationToken)
    {
        ProducerIdentity identity;
        lock (_gate)
        {
            RequireLocked(TransactionStage.Open);
            (_hasBegun, identity) = (true, _identity!);
            _completing++;
        }
        try
        {
            GroupReply reply = await job.CompleteInAsync(new(transactionalId, identity.ProducerId, identity.Epoch), cancellationToken)
                .ConfigureAwait(false);
            Check(reply.Error, reply.Message, identity);
        }
        catch (StreamCoordException failure) when (failure is not ProducerFencedException)
        {
            Failed(identity, new BatchFailure(failure.Code, failure.Message, MayBeWritten: true, failure));
            throw new TransactionFailedException(failure.Code, failure.Message, failure);
        }
        catch (Exception failure) when (failure is not ProducerFencedException)
        {
            Failed(
                identity,
                new BatchFailure(ErrorCode.RequestTimedOut, "A job's completion was not confirmed.", MayBeWritten: true, failure)
            );
            throw;
        }
        finally
        {
            lock (_gate)
            {
                _completing--;
            }
        }
    }

    /// <summary>Commits the transaction. All its batches must have completed. Can be called again after a lost response.</summary>
    public async Task CommitAsync(CancellationToken cancellationToken)
    {
        ProducerIdentity? identity = BeginEnd(isCommit: true);
        if (identity is not null)
        {
            await EndAsync(identity, isCommit: true, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Delegates the commit decision to the znode tree. All batches must have completed. An empty transaction ends immediately and returns
    /// null.
    /// </summary>
    /// <returns>The znode of the <see cref="TransactionVote"/>.</returns>
    public async Task<string?> LeaveToTreeAsync(CancellationToken cancellationToken)
    {
        if (BeginEnd(isCommit: true) is not { } identity)
        {
            return null;
        }
        var request = new LeaveToTreeRequest(identity.ProducerId, identity.Epoch);
        VoteReply reply = await calls
            .AskAsync(
                grains => grains.GetGrain<ITransactionGrain>(transactionalId).LeaveToTree(request),
                reply => reply.Error,
                cancellationToken
            )
            .ConfigureAwait(false);
        Check(reply.Error, reply.Message, identity);
        return reply.Path;
    }

    /// <summary>Ends a delegated transaction according to the tree's decision.</summary>
    /// <param name="isFor">Whether the tree voted to commit; null if unknown.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>Whether the transaction was committed.</returns>
    public async Task<bool> EndAsVotedAsync(bool? isFor, CancellationToken cancellationToken)
    {
        ProducerIdentity identity = BeginEnd(isCommit: true)!;
        if (isFor != true)
        {
            try
            {
                await EndAsync(identity, isCommit: false, cancellationToken).ConfigureAwait(false);
                return false;
            }
            catch (StreamCoordException refusal) when (refusal.Code == ErrorCode.InvalidTxnState && isFor is null)
            {
                // The abort was rejected, so the tree voted to commit.
            }
        }
        await EndAsync(identity, isCommit: true, cancellationToken).ConfigureAwait(false);
        return true;
    }

    /// <summary>Stops all sends of the transaction. Returns false if there is nothing to abort.</summary>
    public bool TryAbandon()
    {
        lock (_gate)
        {
            if (
                _stage is not (TransactionStage.Open or TransactionStage.Ending)
                || (_stage == TransactionStage.Ending && _isCommit && _failure is null)
            )
            {
                return false;
            }
            _failure ??= new BatchFailure(ErrorCode.OperationNotAttempted, "The transaction was aborted.", MayBeWritten: false);
            _identity!.Abandon();
            return true;
        }
    }

    /// <summary>Aborts the transaction. None of its batches may be in flight.</summary>
    public async Task AbortAsync(CancellationToken cancellationToken)
    {
        ProducerIdentity? identity = BeginEnd(isCommit: false);
        if (identity is not null)
        {
            await EndAsync(identity, isCommit: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Creates the exception for a call that is invalid in the current state.</summary>
    public StreamCoordException Refusal()
    {
        lock (_gate)
        {
            return RefusalLocked();
        }
    }

    // Returns null for an empty transaction, which needs no call to the coordinator.
    private ProducerIdentity? BeginEnd(bool isCommit)
    {
        lock (_gate)
        {
            if (_stage != TransactionStage.Ending)
            {
                RequireLocked(TransactionStage.Open, isEnd: true);
            }
            if (isCommit && _failure is { } failure)
            {
                throw new TransactionFailedException(failure.Code, failure.Message, failure.Cause);
            }
            if (isCommit && _completing > 0)
            {
                throw new InvalidOperationException($"Await the completion of each job before you commit transaction '{transactionalId}'.");
            }
            if (!isCommit && _stage == TransactionStage.Ending && _isCommit)
            {
                throw new InvalidOperationException(
                    $"The commit of transaction '{transactionalId}' is in progress and may already have succeeded. "
                        + $"Commit again to learn the outcome."
                );
            }
            if (!_hasBegun && _failure is null)
            {
                _stage = TransactionStage.Idle;
                return null;
            }
            (_stage, _isCommit) = (TransactionStage.Ending, isCommit);
            return _identity!;
        }
    }

    private async Task EndAsync(ProducerIdentity identity, bool isCommit, CancellationToken cancellationToken)
    {
        var request = new EndTransactionRequest(identity.ProducerId, identity.Epoch, isCommit, RaisesEpoch: true);
        ProducerReply reply = await calls
            .AskAsync(grains => grains.GetGrain<ITransactionGrain>(transactionalId).End(request), reply => reply.Error, cancellationToken)
            .ConfigureAwait(false);
        Check(reply.Error, reply.Message, identity);
        lock (_gate)
        {
            (_identity, _stage, _failure) = (
                new ProducerIdentity(reply.ProducerId, reply.ProducerEpoch, transactionalId),
                TransactionStage.Idle,
                null
            );
        }
    }

    private void Check(ErrorCode error, string? message, ProducerIdentity identity)
    {
        if (error is ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidProducerIdMapping)
        {
            Failed(identity, new BatchFailure(error, message ?? "", MayBeWritten: false) { FencedId = transactionalId });
            throw new ProducerFencedException(error, transactionalId, message);
        }
        GrainCalls.Require(error, message);
    }

    private static ErrorCode ErrorOf(OffsetsReply reply) =>
        reply.Error != ErrorCode.None
            ? reply.Error
            : reply.Partitions.FirstOrDefault(partition => partition.Error != ErrorCode.None)?.Error ?? ErrorCode.None;

    private void Require(TransactionStage stage)
    {
        lock (_gate)
        {
            RequireLocked(stage);
        }
    }

    private void RequireLocked(TransactionStage stage, bool isEnd = false)
    {
        if (_stage != stage || (_failure is not null && stage == TransactionStage.Open && !isEnd))
        {
            throw RefusalLocked();
        }
    }

    private StreamCoordException RefusalLocked() =>
        _stage switch
        {
            TransactionStage.Fenced => new ProducerFencedException(_failure!.Code, transactionalId, _failure.Message),
            TransactionStage.Open when _failure is { } failure => new TransactionFailedException(
                failure.Code,
                failure.Message,
                failure.Cause
            ),
            TransactionStage.New => new StreamCoordException(
                ErrorCode.InvalidTxnState,
                $"The producer of '{transactionalId}' is not initialized. "
                    + $"Call {nameof(Producer.InitTransactionsAsync)} or {nameof(Producer.BeginTransactionAsync)} first."
            ),
            TransactionStage.Idle => new StreamCoordException(
                ErrorCode.InvalidTxnState,
                $"The producer of '{transactionalId}' has no open transaction. "
                    + $"Call {nameof(Producer.BeginTransactionAsync)} before sending."
            ),
            TransactionStage.Open => new StreamCoordException(
                ErrorCode.InvalidTxnState,
                $"The producer of '{transactionalId}' has a transaction open. Commit or abort it first."
            ),
            _ => new StreamCoordException(
                ErrorCode.InvalidTxnState,
                $"The transaction of '{transactionalId}' is being committed or aborted. Wait for that call, or retry it if it failed."
            ),
        };
}
