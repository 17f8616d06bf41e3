using StreamCoord.Clocks;
using StreamCoord.Transactions;

namespace StreamCoord.Groups.Transactions;

/// <summary>
/// The state machine of a transactional id (KIP-98, KIP-360, KIP-890). Pure: maps the current state and a request to a step. The caller
/// persists the step before responding, and validates the next request against the persisted state.
/// </summary>
/// <remarks>
/// A producer's epoch never decreases, and a stale epoch changes nothing. A commit or abort decision is final. If the outcome is delegated
/// to the znode tree, a request that would decide it returns <see cref="TransactionStep.NeedsVote"/> and must be evaluated again with the
/// vote.
/// </remarks>
public static class TransactionRules
{
    /// <summary>Whether <see cref="Init"/> needs a new producer id: there is no producer yet, or its epochs are exhausted.</summary>
    public static bool InitNeedsProducerId(TransactionImage? current) => current is null || current.IsEpochExhausted;

    /// <summary>Whether <see cref="End"/> needs a new producer id.</summary>
    public static bool EndNeedsProducerId(TransactionImage? current, EndTransactionRequest request) =>
        request.RaisesEpoch && current is { IsEpochExhausted: true };

    /// <summary>Handles InitProducerId: registers a producer or bumps its epoch.</summary>
    /// <param name="current">The durable state, or null for an unknown id.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeoutMsMax">The maximum transaction timeout in milliseconds.</param>
    /// <param name="freshProducerId">An unused producer id, if <see cref="InitNeedsProducerId"/> requires one.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    /// <param name="vote">The tree's vote: true to commit, false to abort, null if not queried.</param>
    public static TransactionStep Init(
        TransactionImage? current,
        InitProducerRequest request,
        int timeoutMsMax,
        long freshProducerId,
        long nowMs,
        bool? vote = null
    )
    {
        if (request.TimeoutMs <= 0 || request.TimeoutMs > timeoutMsMax)
        {
            return TransactionStep.Refuse(
                ErrorCode.InvalidTransactionTimeout,
                $"A transaction timeout of {request.TimeoutMs} ms is out of range. Use 1 to {timeoutMsMax} ms."
            );
        }
        if (current is null)
        {
            return TransactionStep.Write(Fresh(freshProducerId, request.TimeoutMs, nowMs));
        }
        bool isKnown = request.ProducerId != TransactionImage.NoProducer;
        if (isKnown && !MayGoOn(current, request))
        {
            return Fenced(current, request.ProducerId, request.ProducerEpoch);
        }
        if (current.IsDecided)
        {
            return Busy();
        }
        if (current.State == TransactionState.Ongoing)
        {
            // The epoch bump fences the previous producer. On retry, the caller gets this epoch or the next.
            return Fence(current, isKnown ? current.ProducerEpoch : TransactionImage.NoEpoch, nowMs, vote) is { NeedsVote: false } fenced
                ? fenced with
                {
                    Error = ErrorCode.ConcurrentTransactions,
                    Message = "The previous producer's transaction is being ended. Retry the request.",
                }
                : TransactionStep.AskTree;
        }
        if (isKnown && request.ProducerEpoch != current.ProducerEpoch && request.ProducerId == current.ProducerId)
        {
            // A retry after a lost response.
            return TransactionStep.Done(current);
        }
        // Keep the previous id or epoch only for the producer's own retries. A replaced producer must stay fenced.
        return TransactionStep.Write(
            current.IsEpochExhausted
                ? Fresh(freshProducerId, request.TimeoutMs, nowMs) with
                {
                    PreviousProducerId = isKnown ? current.ProducerId : TransactionImage.NoProducer,
                }
                : Idle(current, TransactionState.Empty, nowMs) with
                {
                    ProducerEpoch = (short)(current.ProducerEpoch + 1),
                    LastProducerEpoch = isKnown ? current.ProducerEpoch : TransactionImage.NoEpoch,
                    TimeoutMs = request.TimeoutMs,
                }
        );
    }

    /// <summary>Adds partitions to the transaction, or verifies that they are in it.</summary>
    public static TransactionStep Enter(TransactionImage? current, EnterTransactionRequest request, long nowMs)
    {
        if (Check(current, request.ProducerId, request.ProducerEpoch) is { } refusal)
        {
            return refusal;
        }
        if (current!.IsDecided)
        {
            return Busy();
        }
        bool isOngoing = current.State == TransactionState.Ongoing;
        if (isOngoing && request.Partitions.All(current.Partitions.Contains))
        {
            return TransactionStep.Done(current);
        }
        if (request.Mode == EnterMode.Verify)
        {
            return TransactionStep.Refuse(
                ErrorCode.TransactionAbortable,
                "The partition is not in the producer's transaction. Abort the transaction and start a new one."
            );
        }
        if (current.VotePath is not null)
        {
            return TransactionStep.Refuse(
                ErrorCode.InvalidTxnState,
                "Cannot add partitions: the transaction's outcome was delegated to the znode tree."
            );
        }
        return TransactionStep.Write(
            current with
            {
                State = TransactionState.Ongoing,
                Partitions = new HashSet<TopicPartition>([.. current.Partitions, .. request.Partitions]),
                StartedMs = isOngoing ? current.StartedMs : nowMs,
                UpdatedMs = nowMs,
                RaisesEpoch = request.Mode == EnterMode.AddByLeader,
            }
        );
    }

    /// <summary>Delegates the transaction's outcome to the znode tree.</summary>
    /// <param name="current">The durable state.</param>
    /// <param name="request">The request.</param>
    /// <param name="votePath">A new znode path, unknown to any client.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public static TransactionStep LeaveToTree(TransactionImage? current, LeaveToTreeRequest request, string votePath, long nowMs)
    {
        if (Check(current, request.ProducerId, request.ProducerEpoch) is { } refusal)
        {
            return refusal;
        }
        return current switch
        {
            { State: TransactionState.Ongoing, VotePath: null } => TransactionStep.Write(
                current with
                {
                    VotePath = votePath,
                    UpdatedMs = nowMs,
                }
            ),
            { State: TransactionState.Ongoing } => TransactionStep.Done(current), // A retry after a lost response.
            _ => TransactionStep.Refuse(
                ErrorCode.InvalidTxnState,
                $"There is no open transaction to delegate to the znode tree: the state is {current!.State}."
            ),
        };
    }

    /// <summary>Handles EndTxn: commits or aborts the transaction.</summary>
    /// <param name="current">The durable state.</param>
    /// <param name="request">The request.</param>
    /// <param name="freshProducerId">An unused producer id, if <see cref="EndNeedsProducerId"/> requires one.</param>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    /// <param name="vote">The tree's vote: true to commit, false to abort, null if not queried.</param>
    public static TransactionStep End(
        TransactionImage? current,
        EndTransactionRequest request,
        long freshProducerId,
        long nowMs,
        bool? vote = null
    )
    {
        // A commit can be repeated in the other flow. Flink does so when it recovers, with a producer that has negotiated none.
        bool repeatsCommit = request.IsCommit && current?.State is TransactionState.PrepareCommit or TransactionState.CompleteCommit;
        if (current is not null && (request.RaisesEpoch || repeatsCommit) && IsSentAgain(current, request))
        {
            // A producer that commits after its timeout has the epoch from before the coordinator's abort. Kafka Streams recovers from
            // being fenced, but shuts down on InvalidTxnState.
            return request.IsCommit && current.State == TransactionState.CompleteAbort
                ? TransactionStep.Refuse(ErrorCode.ProducerFenced, "The transaction was aborted. It has probably timed out.")
                : Repeat(current, request.IsCommit);
        }
        if (Check(current, request.ProducerId, request.ProducerEpoch) is { } refusal)
        {
            return refusal;
        }
        if (current!.State == TransactionState.Ongoing)
        {
            if (current.VotePath is not null && vote != request.IsCommit)
            {
                return vote is null
                    ? TransactionStep.AskTree
                    : TransactionStep.Refuse(
                        ErrorCode.InvalidTxnState,
                        $"The transaction was delegated to the znode tree, which has {(vote.Value ? "committed" : "aborted")} it."
                    );
            }
            return request.RaisesEpoch
                ? DecideAndRaise(current, request.IsCommit, freshProducerId, nowMs)
                : TransactionStep.Write(Decide(current, request.IsCommit, nowMs) with { RaisesEpoch = false });
        }
        if (!request.RaisesEpoch || (repeatsCommit && !current.RaisesEpoch))
        {
            return Repeat(current, request.IsCommit);
        }
        // KIP-890 lets a producer abort without an open transaction, to obtain a known epoch.
        return request.IsCommit || current.IsDecided
            ? Repeat(current, request.IsCommit, isSameEpoch: true)
            : DecideAndRaise(current, isCommit: false, freshProducerId, nowMs);
    }

    /// <summary>Completes a transaction after all its markers are written.</summary>
    public static TransactionImage Complete(TransactionImage decided, long nowMs)
    {
        Invariant.Holds(decided.IsDecided);
        TransactionImage complete = Idle(
            decided,
            decided.State == TransactionState.PrepareCommit ? TransactionState.CompleteCommit : TransactionState.CompleteAbort,
            nowMs
        );
        complete =
            decided.NextProducerId == TransactionImage.NoProducer
                ? complete
                : complete with
                {
                    ProducerId = decided.NextProducerId,
                    PreviousProducerId = decided.ProducerId,
                    NextProducerId = TransactionImage.NoProducer,
                    ProducerEpoch = 0,
                    AbortedEpoch = null,
                };
        return decided.IsRetiring ? Retire(complete) : complete;
    }

    /// <summary>
    /// Exhausts the epochs of a state whose successors may be lost. That fences every producer that they have named, and the next one gets
    /// a new producer id. A decision keeps its epoch for its markers, which must not end a later transaction. An open
    /// transaction can no longer commit, so it is overdue: readers would otherwise wait for its timeout.
    /// </summary>
    public static TransactionImage Retire(TransactionImage image) =>
        image.IsDecided
            ? image with
            {
                IsRetiring = true,
            }
            : image with
            {
                ProducerEpoch = Math.Max(image.ProducerEpoch, (short)(short.MaxValue - 1)),
                LastProducerEpoch = TransactionImage.NoEpoch,
                PreviousProducerId = TransactionImage.NoProducer,
                RaisesEpoch = false,
                IsRetiring = false,
                TimeoutMs = image.State == TransactionState.Ongoing ? 0 : image.TimeoutMs,
            };

    /// <summary>Ends a timed-out transaction, assuming that the wall clock was never adjusted.</summary>
    public static TransactionStep? Expire(TransactionImage current, long nowMs, bool? vote = null) =>
        Expire(current, ClockReading.FromInt64(nowMs), vote);

    /// <summary>Aborts a timed-out transaction, or commits it if the tree voted to commit. Returns null if it has not timed out.</summary>
    public static TransactionStep? Expire(TransactionImage current, ClockReading now, bool? vote = null)
    {
        if (current.State != TransactionState.Ongoing || now.AgeMs(current.StartedMs) < current.TimeoutMs)
        {
            return null;
        }
        // With KIP-890, the producer's own abort then counts as a retry of this one, and gives it the next epoch.
        return current is { RaisesEpoch: true, VotePath: null, IsEpochExhausted: false }
            ? DecideAndRaise(current, isCommit: false, TransactionImage.NoProducer, now.NowMs)
            : Fence(current, TransactionImage.NoEpoch, now.NowMs, vote);
    }

    /// <summary>Returns true if an idle id has expired, assuming that the wall clock was never adjusted.</summary>
    public static bool IsForgotten(TransactionImage current, long idExpirationMs, long nowMs) =>
        IsForgotten(current, idExpirationMs, ClockReading.FromInt64(nowMs));

    /// <summary>Returns true if an idle id has expired.</summary>
    public static bool IsForgotten(TransactionImage current, long idExpirationMs, ClockReading now) =>
        current.State is TransactionState.Empty or TransactionState.CompleteCommit or TransactionState.CompleteAbort
        && now.AgeMs(current.UpdatedMs) >= idExpirationMs;

    private static TransactionImage Fresh(long producerId, int timeoutMs, long nowMs) =>
        new(producerId, 0, timeoutMs, TransactionState.Empty, new HashSet<TopicPartition>(), -1, nowMs);

    private static TransactionImage Idle(TransactionImage current, TransactionState state, long nowMs) =>
        current with
        {
            State = state,
            Partitions = new HashSet<TopicPartition>(),
            StartedMs = state == TransactionState.Empty ? -1 : current.StartedMs,
            UpdatedMs = nowMs,
            VotePath = null,
        };

    private static TransactionImage Decide(TransactionImage current, bool isCommit, long nowMs) =>
        current with
        {
            State = isCommit ? TransactionState.PrepareCommit : TransactionState.PrepareAbort,
            UpdatedMs = nowMs,
            AbortedEpoch = isCommit ? current.AbortedEpoch : current.ProducerEpoch,
        };

    // The epoch bump fences the current producer.
    private static TransactionStep Fence(TransactionImage current, short lastEpoch, long nowMs, bool? vote) =>
        current.VotePath is not null && vote is null
            ? TransactionStep.AskTree
            : TransactionStep.Write(
                Decide(current, isCommit: vote ?? false, nowMs) with
                {
                    ProducerEpoch = (short)(current.ProducerEpoch + 1),
                    LastProducerEpoch = lastEpoch,
                    RaisesEpoch = false,
                }
            );

    private static TransactionStep DecideAndRaise(TransactionImage current, bool isCommit, long freshProducerId, long nowMs)
    {
        TransactionImage decided = Decide(current, isCommit, nowMs) with
        {
            ProducerEpoch = (short)(current.ProducerEpoch + 1),
            LastProducerEpoch = current.ProducerEpoch,
            RaisesEpoch = true,
            NextProducerId = current.IsEpochExhausted ? freshProducerId : TransactionImage.NoProducer,
        };
        return Answer(decided) with { Next = decided };
    }

    // Returns the producer id and epoch for the next transaction.
    private static TransactionStep Answer(TransactionImage image) =>
        image.NextProducerId == TransactionImage.NoProducer
            ? TransactionStep.Done(image)
            : TransactionStep.Done(image) with
            {
                ProducerId = image.NextProducerId,
                ProducerEpoch = 0,
            };

    // A retry carries the epoch from before the bump. A bump that fenced the producer does not qualify, because that epoch was never
    // issued.
    private static bool IsSentAgain(TransactionImage current, EndTransactionRequest request) =>
        current.RaisesEpoch
        && current.State is not (TransactionState.Ongoing or TransactionState.Empty)
        && (
            (request.ProducerId == current.ProducerId && request.ProducerEpoch + 1 == current.ProducerEpoch)
            || (
                request.ProducerId == current.PreviousProducerId
                && request.ProducerEpoch == short.MaxValue - 1
                && current.ProducerEpoch == 0
            )
        );

    private static TransactionStep Repeat(TransactionImage current, bool isCommit, bool isSameEpoch = false)
    {
        if (current.IsDecided)
        {
            return Busy();
        }
        return !isSameEpoch && current.State == (isCommit ? TransactionState.CompleteCommit : TransactionState.CompleteAbort)
            ? Answer(current)
            : TransactionStep.Refuse(
                ErrorCode.InvalidTxnState,
                $"The transaction cannot be {(isCommit ? "committed" : "aborted")}: it is in the state {current.State}."
            );
    }

    private static bool MayGoOn(TransactionImage current, InitProducerRequest request) =>
        (
            request.ProducerId == current.ProducerId
            && (request.ProducerEpoch == current.ProducerEpoch || request.ProducerEpoch == current.LastProducerEpoch)
        ) || (request.ProducerId == current.PreviousProducerId && request.ProducerEpoch >= short.MaxValue - 1);

    private static TransactionStep? Check(TransactionImage? current, long producerId, short producerEpoch)
    {
        if (current is null || current.ProducerId != producerId)
        {
            return TransactionStep.Refuse(
                ErrorCode.InvalidProducerIdMapping,
                $"Producer {producerId} is not assigned to this transactional id."
            );
        }
        return current.ProducerEpoch == producerEpoch ? null : Fenced(current, producerId, producerEpoch);
    }

    private static TransactionStep Fenced(TransactionImage current, long producerId, short producerEpoch) =>
        TransactionStep.Refuse(
            ErrorCode.ProducerFenced,
            $"Producer {producerId} with epoch {producerEpoch} was fenced by producer {current.ProducerId} with epoch "
                + $"{current.ProducerEpoch}."
        );

    private static TransactionStep Busy() =>
        TransactionStep.Refuse(ErrorCode.ConcurrentTransactions, "The previous transaction is still completing. Retry the request.");
}
