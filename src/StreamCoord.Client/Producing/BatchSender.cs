using StreamCoord.Client.Calls;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Client.Producing;

/// <summary>
/// Sends the batches of one partition, one at a time. Assigns sequence numbers and retries while it is safe to do so. Not safe for
/// concurrent use.
/// </summary>
/// <remarks>
/// The sequence number advances when a batch is written. If a batch was definitely not written, the next batch reuses its number. If the
/// outcome is unknown, the producer identity is not used again. A batch that is refused for its conditions is sent again in parts, before
/// any later batch.
/// </remarks>
internal sealed class BatchSender(TopicPartition partition, TopicId topicId, SenderContext context)
{
    private const int FirstBackoffMs = 20;
    private const int BackoffMsMax = 1_000;

    /// <summary>A batch that has only lingered or queued for too long still gets an attempt of this length.</summary>
    private static readonly TimeSpan PatienceMin = TimeSpan.FromSeconds(1);

    private static readonly string Writer = $"C# app '{AppDomain.CurrentDomain.FriendlyName}'";

    private readonly IPartitionGrain _leader = context.Calls.Grains.GetGrain<IPartitionGrain>(partition.ToString());
    private readonly byte[] _header = new byte[BatchLayout.HeaderSizeBytes];
    private ProducerIdentity? _identity;
    private int _nextSequence;

    // Keeps an attempt that arrives late out of the next topic of this name. A producer that cannot retry does not send it.
    private TopicId _topicId = topicId;

    // The clock's timestamp when a batch last failed with a retriable error, or null.
    private long? _gaveUpAt;

    // When the records in flight were taken up, and how long all their attempts may take from then.
    private (long Since, TimeSpan Limit) _patience;

    private TimeSpan PatienceLeft => Max(TimeSpan.Zero, _patience.Limit - context.Time.GetElapsedTime(_patience.Since));

    /// <summary>Sends a batch. Never throws.</summary>
    public async Task<BatchOutcome> SendAsync(ProducerBatch batch)
    {
        // In an outage, an attempt for each of the queued batches would keep a flush waiting for hours.
        bool hasExpired = _gaveUpAt is { } at && FindTimeLeft(batch, at) <= TimeSpan.Zero;
        (BatchOutcome outcome, ProducerIdentity? identity) = await SendPartAsync(batch, identity: null, hasExpired).ConfigureAwait(false);
        if (outcome.Refusal is not { } refusal)
        {
            Report(identity, outcome.Failure);
            return outcome;
        }
        var split = new SplitBatch(partition, refusal.Batch, batch.ConditionalCalls);
        Report(identity, split.Apply(outcome));
        while (!split.IsSettled)
        {
            split.Fill(batch);
            (outcome, identity) = await SendPartAsync(batch, split.IsInDoubt ? identity : null, hasExpired: false).ConfigureAwait(false);
            Report(identity, split.Apply(outcome));
        }
        return split.ToOutcome();
    }

    private void Report(ProducerIdentity? identity, BatchFailure? failure)
    {
        if (failure is not null)
        {
            context.Identities.Failed(identity, failure);
        }
    }

    // Sends the records that the batch has now, with the current identity unless one is given.
    private async ValueTask<(BatchOutcome, ProducerIdentity?)> SendPartAsync(
        ProducerBatch batch,
        ProducerIdentity? identity,
        bool hasExpired
    )
    {
        BatchOutcome outcome;
        BeginPatience(batch);
        try
        {
            // An expired batch needs its identity too, so that its transaction fails.
            identity ??= await IdentifyAsync(hasExpired ? TimeSpan.Zero : PatienceLeft).ConfigureAwait(false);
            int recordCount = batch.RecordCount;
            outcome = hasExpired ? Expire() : await SendAsync(batch, identity).ConfigureAwait(false);
            if (outcome.Failure is null)
            {
                _nextSequence = (int)(((long)_nextSequence + recordCount) & int.MaxValue);
                return (outcome, identity);
            }
        }
        catch (StreamCoordException refusal)
        {
            outcome = BatchOutcome.Failed(
                new BatchFailure(
                    refusal.Code,
                    $"The records for {partition} were not delivered. {refusal.Detail}",
                    MayBeWritten: false,
                    refusal
                )
                {
                    FencedId = FencedIdOf(refusal),
                }
            );
        }
        catch (OperationCanceledException)
        {
            outcome = BatchOutcome.Failed(
                new BatchFailure(
                    ErrorCode.OperationNotAttempted,
                    "The producer was closed before the record was sent.",
                    MayBeWritten: false
                )
            );
        }
#pragma warning disable CA1031 // Every exception must reach the callers that wait for these records.
        catch (Exception bug)
#pragma warning restore CA1031
        {
            outcome = BatchOutcome.Failed(new BatchFailure(ErrorCode.UnknownServerError, bug.Message, MayBeWritten: true, bug));
        }
        if (!hasExpired && outcome.Failure!.Code.IsRetriable())
        {
            _gaveUpAt = context.Time.GetTimestamp();
        }
        batch.Reset();
        return (outcome, identity);
    }

    private BatchOutcome Expire() =>
        BatchOutcome.Failed(
            new BatchFailure(
                ErrorCode.RequestTimedOut,
                $"The records for {partition} were not sent within {context.Options.DeliveryTimeoutMs} ms, because earlier ones "
                    + "could not be delivered. Check that the leader's silo is running.",
                MayBeWritten: false
            )
        );

    private string? FencedIdOf(StreamCoordException refusal) => refusal is ProducerFencedException ? context.Options.TransactionalId : null;

    private async ValueTask<ProducerIdentity> IdentifyAsync(TimeSpan patience)
    {
        ProducerIdentity identity = await context.Identities.GetAsync(patience, context.Closing).ConfigureAwait(false);
        if (!ReferenceEquals(identity, _identity))
        {
            (_identity, _nextSequence) = (identity, 0);
        }
        return identity;
    }

    private async Task<BatchOutcome> SendAsync(ProducerBatch batch, ProducerIdentity identity)
    {
        RecordData data = batch.Build(identity, _nextSequence);
        data.Bytes.Span[..BatchLayout.HeaderSizeBytes].CopyTo(_header);
        Backoff? backoff = null;
        using var given = CancellationTokenSource.CreateLinkedTokenSource(context.Closing, identity.Abandoned);
        bool mayBeWritten = false;
        ConditionHandling conditions = batch.ConditionalCalls.Count > 0 ? ConditionHandling.Required : ConditionHandling.IfIndexed;
        while (true)
        {
            TopicId meant = _topicId;
            (BatchOutcome outcome, bool isUncertain, bool mayPass) = await TryAppendAsync(
                    data,
                    conditions,
                    batch.ListOrigins(),
                    identity,
                    given.Token
                )
                .ConfigureAwait(false);
            mayBeWritten |= isUncertain;
            if (outcome.Failure is not { } failure)
            {
                data.Dispose();
                return outcome;
            }
            if (outcome.Refusal is { } refusal)
            {
                using RecordData refused = data;
                return outcome with
                {
                    Failure = failure with { MayBeWritten = mayBeWritten },
                    Refusal = refusal with { Batch = Again(refused, isUncertain: true).Bytes },
                };
            }
            // An attempt for a former topic of this name does not count, however late the batch is.
            if (meant != _topicId)
            {
                BeginPatience(batch);
            }
            if (
                !mayPass
                || identity.ProducerId < 0
                || (
                    meant == _topicId
                    && !await TryWaitAsync(batch, backoff ??= new Backoff(FirstBackoffMs, BackoffMsMax), given.Token).ConfigureAwait(false)
                )
            )
            {
                return BatchOutcome.Failed(failure with { MayBeWritten = mayBeWritten });
            }
            data = Again(data, isUncertain);
        }
    }

    private bool IsLate(ProducerBatch batch) => FindTimeLeft(batch, context.Time.GetTimestamp()) <= TimeSpan.Zero;

    private TimeSpan FindTimeLeft(ProducerBatch batch, long timestamp) =>
        TimeSpan.FromMilliseconds(context.Options.DeliveryTimeoutMs) - context.Time.GetElapsedTime(batch.Started, timestamp);

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    private void BeginPatience(ProducerBatch batch)
    {
        long now = context.Time.GetTimestamp();
        _patience = (now, Max(PatienceMin, FindTimeLeft(batch, now)));
    }

    // Returns false if the batch's time runs out first.
    private async ValueTask<bool> TryWaitAsync(ProducerBatch batch, Backoff backoff, CancellationToken given)
    {
        if (IsLate(batch))
        {
            return false;
        }
        Task waiting = backoff.WaitAsync(context.Time, given).WaitAsync(PatienceLeft, context.Time, CancellationToken.None);
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return waiting.IsCompletedSuccessfully && !IsLate(batch);
    }

    /// <summary>
    /// Makes one attempt. Returns the outcome, whether a failed batch may have been written, and whether a retry may succeed.
    /// </summary>
    private async ValueTask<(BatchOutcome Outcome, bool IsUncertain, bool MayPass)> TryAppendAsync(
        RecordData data,
        ConditionHandling conditions,
        ConditionOrigin[]? origins,
        ProducerIdentity identity,
        CancellationToken given
    )
    {
        if (context.Calls.FindServerFailure() is { } down)
        {
            return (BatchOutcome.Failed(new BatchFailure(down.Code, down.Message, MayBeWritten: false, down)), false, false);
        }
        data.SendOnlyOnce();
        try
        {
            Task<AppendReply> append = _leader.Append(
                new AppendRequest(data, context.Options.Acks)
                {
                    TransactionalId = identity.TransactionalId,
                    Conditions = conditions,
                    Origins = origins,
                    Writer = Writer,
                    TopicId = identity.ProducerId < 0 ? null : _topicId,
                }
            );
            // A non-idempotent batch cannot be retried, so the attempt timeout does not apply.
            TimeSpan left = PatienceLeft;
            AppendReply reply = await (
                identity.ProducerId < 0 || left.TotalMilliseconds < context.Calls.AttemptTimeoutMs
                    ? append.WaitOrAbandonAsync(left, context.Time, given)
                    : context.Calls.AttemptAsync(append, 0, given)
            ).ConfigureAwait(false);
            return reply.Error == ErrorCode.None
                ? (new BatchOutcome(reply.BaseOffset, reply.LogAppendTimeMs, null), false, false)
                : await JudgeAsync(reply, conditions, identity).ConfigureAwait(false);
        }
        catch (Exception failure) when (GrainFailures.IsTransient(failure))
        {
            string message = $"{partition} did not respond: {failure.Message} Check that the leader's silo is running.";
            return (BatchOutcome.Failed(new BatchFailure(ErrorCode.RequestTimedOut, message, MayBeWritten: true, failure)), true, true);
        }
        catch (OperationCanceledException)
        {
            return (
                BatchOutcome.Failed(
                    new BatchFailure(
                        ErrorCode.RequestTimedOut,
                        "The send was cancelled while the record was in flight.",
                        MayBeWritten: true
                    )
                ),
                true,
                false
            );
        }
    }

    private async ValueTask<(BatchOutcome Outcome, bool IsUncertain, bool MayPass)> JudgeAsync(
        AppendReply reply,
        ConditionHandling conditions,
        ProducerIdentity identity
    )
    {
        bool isFenced = identity.TransactionalId is not null && reply.Error is ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced;
        var failure = new BatchFailure(reply.Error, reply.Message ?? $"{partition} rejected the batch.", MayBeWritten: false)
        {
            FencedId = isFenced ? identity.TransactionalId : null,
        };
        if (reply.Conflicts is not null || (reply.Error == ErrorCode.InvalidRequest && conditions == ConditionHandling.Required))
        {
            return (BatchOutcome.Failed(failure) with { Refusal = new ConditionRefusal(reply.Conflicts) }, false, false);
        }
        bool mayPass = reply.Error.IsRetriable();
        if (reply.Error == ErrorCode.UnknownTopicOrPartition)
        {
            // The topic was deleted, was created again, or is too new for every silo to know it.
            TopicReply topic = await context
                .Calls.AskAsync(grains => grains.GetGrain<ITopicGrain>(partition.Topic).Describe(), found => found.Error, context.Closing)
                .WaitOrAbandonAsync(PatienceLeft, context.Time, context.Closing)
                .ConfigureAwait(false);
            mayPass = topic.Topic is { } known && partition.Partition < known.Partitions.Count;
            _topicId = topic.Topic?.TopicId ?? _topicId;
        }
        return (BatchOutcome.Failed(failure), IsUncertain: reply.Error.IsRetriable() && !IsNothingWritten(reply.Error), mayPass);
    }

    // Other retriable errors may come from a silo that forwarded the batch and got no response, or from a leader that wrote it.
    // Missing replicas return by themselves, so a repeated call could be written after that refusal.
    private static bool IsNothingWritten(ErrorCode error) =>
        error
            is ErrorCode.ConcurrentTransactions
                or ErrorCode.CoordinatorLoadInProgress
                or ErrorCode.CoordinatorNotAvailable
                or ErrorCode.NotCoordinator;

    // The leader modifies the batch header in place, and an unanswered call may still do so. In that case, retry with a copy.
    private RecordData Again(RecordData data, bool isUncertain)
    {
        RecordData again = isUncertain ? new RecordData(data.Bytes.ToArray()) : data;
        _header.CopyTo(again.Bytes.Span);
        return again;
    }
}
