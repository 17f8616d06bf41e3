using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Groups.Transactions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// One transactional id in one coordinator term. Validates one request at a time, writes the new state and completes prepared transactions.
/// Closes when the term ends.
/// </summary>
/// <remarks>
/// The term owns the durable state. Called only by the id's grain, one turn at a time; methods interleave at awaits. A successful response
/// is durable. A commit or abort decision is written before any marker, and later requests are validated against it.
/// </remarks>
internal sealed partial class LiveTransaction(string transactionalId, TransactionsTerm term, TransactionContext context)
{
    private const string NotWritten = "The outcome is not known: the transaction state could not be written. Rediscover the coordinator.";

    // The most recently queued request. The next one waits for it.
    private Task _lastStep = Task.CompletedTask;

    // The task that writes markers and completes the transaction, or null. At most one runs at a time.
    private Task? _completing;

    // The decided state whose markers are all written, so that only the record of its completion is missing.
    private TransactionImage? _marked;

    // The requests to enter that are not validated yet. One write serves them all, and _entered has their replies in the same order.
    private List<EnterTransactionRequest> _entrants = [];
    private Task<TransactionReply[]>? _entered;

    // The running calls of EnterAllAsync. The record that begins the next transaction also shows that the last one is complete, so while
    // there is such a call, no record is written for that alone. This saves one of a busy producer's five replicated writes.
    private int _entering;

    public bool Exists => term.Find(transactionalId) is not null;

    /// <summary>True when this instance no longer serves requests.</summary>
    public bool IsClosed => term.HasEnded;

    public bool HoldsLease => term.HoldsLease;

    /// <summary>True while markers are being written.</summary>
    public bool IsCompleting => _completing is not null;

    private TransactionImage? Image => term.Find(transactionalId);

    // False while that record is being written, because it would otherwise race with the next one.
    private bool LacksOnlyCompletion => _completing is null && _marked is not null && ReferenceEquals(_marked, Image);

    private long NowMs => context.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<ProducerReply> InitAsync(InitProducerRequest request)
    {
        await SettleAsync();
        ProducerReply reply = await InitOnceAsync(request);
        if (reply.Error != ErrorCode.ConcurrentTransactions)
        {
            return reply;
        }
        // The previous producer's transaction is now being aborted. Wait here to save the client a retry.
        await SettleAsync();
        return await InitOnceAsync(request);
    }

    private Task<ProducerReply> InitOnceAsync(InitProducerRequest request) =>
        StepAsync(
            async (image, vote) =>
            {
                long? freshId = TransactionRules.InitNeedsProducerId(image) ? await context.Ids.NextAsync() : TransactionImage.NoProducer;
                return freshId is { } id ? TransactionRules.Init(image, request, context.Options.TimeoutMsMax, id, NowMs, vote) : NoIds();
            }
        );

    public async Task<TransactionReply> EnterAsync(EnterTransactionRequest request)
    {
        int position = _entrants.Count;
        _entrants.Add(request);
        _entered = position == 0 ? EnterAllAsync() : _entered;
        return (await _entered!)[position];
    }

    private async Task<TransactionReply[]> EnterAllAsync()
    {
        _entering++;
        try
        {
            await SettleAsync();
            return await OneAtATimeAsync(WriteEntrantsAsync);
        }
        finally
        {
            _entering--;
            CompleteIfDecided();
        }
    }

    // A request may be validated against the changes of those before it, so none is answered before the write.
    private async Task<TransactionReply[]> WriteEntrantsAsync()
    {
        (List<EnterTransactionRequest> requests, _entrants) = (_entrants, []);
        TransactionImage? current = LacksOnlyCompletion ? TransactionRules.Complete(Image!, NowMs) : Image;
        TransactionImage? next = null;
        var replies = new TransactionReply[requests.Count];
        for (int i = 0; i < replies.Length; i++)
        {
            TransactionStep step = TransactionRules.Enter(next ?? current, requests[i], NowMs);
            next = step.Next ?? next;
            replies[i] = step.Error == ErrorCode.None ? TransactionReply.Done : new TransactionReply(step.Error, step.Message);
        }
        if (next is not null && await WriteAsync(next) != ErrorCode.None)
        {
            Array.Fill(replies, new TransactionReply(ErrorCode.NotCoordinator, NotWritten));
        }
        return replies;
    }

    public async Task<VoteReply> LeaveToTreeAsync(LeaveToTreeRequest request)
    {
        if (await context.Votes.PrepareAsync() is not { } path)
        {
            return new VoteReply(ErrorCode.CoordinatorNotAvailable, "The znode tree is unavailable. Try again.", null);
        }
        ProducerReply reply = await StepAsync(
            (image, _) => ValueTask.FromResult(TransactionRules.LeaveToTree(image, request, path, NowMs))
        );
        string? recorded = reply.Error == ErrorCode.None ? Image?.VotePath : null;
        // After a failed write, the next coordinator may find the path recorded.
        if (recorded != path && reply.Error != ErrorCode.NotCoordinator)
        {
            await context.Votes.DiscardAsync(path);
        }
        return new VoteReply(reply.Error, reply.Message, recorded);
    }

    public async Task<ProducerReply> EndAsync(EndTransactionRequest request)
    {
        await SettleAsync();
        return await StepAsync(
            async (image, vote) =>
            {
                long? freshId = TransactionRules.EndNeedsProducerId(image, request)
                    ? await context.Ids.NextAsync()
                    : TransactionImage.NoProducer;
                return freshId is { } id ? TransactionRules.End(image, request, id, NowMs, vote) : NoIds();
            }
        );
    }

    public TransactionDescription Describe() => Describe(transactionalId, Image);

    public static TransactionDescription Describe(string transactionalId, TransactionImage? image) =>
        image is null
            ? TransactionDescription.Refused(
                ErrorCode.TransactionalIdNotFound,
                $"There is no transactional id '{transactionalId}'.",
                transactionalId
            )
            : new TransactionDescription(
                ErrorCode.None,
                null,
                transactionalId,
                image.State,
                image.TimeoutMs,
                image.StartedMs,
                image.ProducerId,
                image.ProducerEpoch,
                [.. image.Partitions]
            );

    /// <summary>Completes a prepared transaction, ends a timed-out one, or deletes an expired id.</summary>
    public Task MaintainAsync()
    {
        CompleteIfDecided();
        return OneAtATimeAsync(async () =>
        {
            if (Image is not { } image)
            {
                return true;
            }
            if (TransactionRules.Expire(image, context.Time.Read()) is not null)
            {
                TransactionStep step = await JudgeAsync(
                    (current, vote) =>
                        ValueTask.FromResult(TransactionRules.Expire(current!, context.Time.Read(), vote).GetValueOrDefault())
                );
                if (step.Next is { } ended && await WriteAsync(ended) == ErrorCode.None && ended.State == TransactionState.PrepareAbort)
                {
                    LogTimedOut(context.Logger, transactionalId, image.TimeoutMs);
                }
            }
            else if (TransactionRules.IsForgotten(image, context.Options.IdExpirationMs, context.Time.Read()))
            {
                await term.WriteAsync(transactionalId, null);
            }
            return true;
        });
    }

    [LoggerMessage(
        2715,
        LogLevel.Information,
        "The transaction of {TransactionalId} is aborted, because it was open for longer than its timeout of {TimeoutMs} ms."
    )]
    private static partial void LogTimedOut(ILogger logger, string transactionalId, int timeoutMs);

    private static TransactionStep NoIds() => new(ErrorCode.CoordinatorNotAvailable, "Could not allocate a producer id. Try again.", null);

    private async ValueTask<TransactionStep> JudgeAsync(Func<TransactionImage?, bool?, ValueTask<TransactionStep>> judge)
    {
        TransactionStep step = await judge(Image, null);
        return step.NeedsVote && await context.Votes.CloseAsync(Image!.VotePath!) is { } vote ? await judge(Image, vote) : step;
    }

    private Task<ProducerReply> StepAsync(Func<TransactionImage?, bool?, ValueTask<TransactionStep>> judge) =>
        OneAtATimeAsync(async () =>
        {
            TransactionStep step = await JudgeAsync(judge);
            if (step.Next is { } next && await WriteAsync(next) != ErrorCode.None)
            {
                return ProducerReply.Refused(ErrorCode.NotCoordinator, NotWritten);
            }
            return step.Error == ErrorCode.None
                ? new ProducerReply(ErrorCode.None, null, step.ProducerId, step.ProducerEpoch)
                : ProducerReply.Refused(step.Error, step.Message);
        });

    private async Task<ErrorCode> WriteAsync(TransactionImage next)
    {
        ErrorCode error = await term.WriteAsync(transactionalId, next);
        CompleteIfDecided();
        return error;
    }

    // Serializes requests, so that each sees the previous one's write.
    private Task<T> OneAtATimeAsync<T>(Func<Task<T>> action)
    {
        Task<T> step = AfterAsync(_lastStep, action);
        _lastStep = step;
        return step;
    }

    private static async Task<T> AfterAsync<T>(Task before, Func<Task<T>> action)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return await action();
    }

    // Waits for the previous transaction to complete. This takes milliseconds if all its partitions are writable.
    private async Task SettleAsync()
    {
        CompleteIfDecided();
        if (_completing is { } completing)
        {
            await completing
                .WaitAsync(TimeSpan.FromMilliseconds(context.Options.SettleWaitMs), context.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private void CompleteIfDecided()
    {
        if (_completing is null && !term.HasEnded && Image is { IsDecided: true } decided && !(_entering > 0 && LacksOnlyCompletion))
        {
            _completing = CompleteAsync(decided);
        }
    }

    private async Task<bool> TryMarkAsync(TransactionImage decided) =>
        await context.Markers.WriteAsync(transactionalId, decided, term)
        && (
            decided.VotePath is null
            || await context.Votes.TryForgetAsync(decided.VotePath, decided.State == TransactionState.PrepareCommit)
        );

    private async Task CompleteAsync(TransactionImage decided)
    {
        // The caller must store this task before it can end.
        await Task.Yield();
        try
        {
            if (ReferenceEquals(_marked, decided) || await TryMarkAsync(decided))
            {
                _marked = decided;
                await (_entering > 0 ? Task.CompletedTask : term.WriteAsync(transactionalId, TransactionRules.Complete(decided, NowMs)));
            }
        }
        finally
        {
            _completing = null;
            context.Settled();
        }
    }
}

/// <summary>The shared services that a live transaction uses.</summary>
/// <param name="Ids">Allocates producer ids.</param>
/// <param name="Markers">Writes transaction markers.</param>
/// <param name="Votes">Resolves transactions whose outcome is delegated to the znode tree.</param>
/// <param name="Options">Limits and timeouts.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">Reports transactions that have timed out.</param>
/// <param name="Settled">Called when an attempt to complete a transaction ends.</param>
internal sealed record TransactionContext(
    IProducerIds Ids,
    TransactionMarkers Markers,
    TransactionVotes Votes,
    TransactionOptions Options,
    TimeProvider Time,
    ILogger Logger,
    Action Settled
);
