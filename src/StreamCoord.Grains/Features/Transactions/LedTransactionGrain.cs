using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Memory;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// Hosts one transactional id on the leader of its <c>__transaction_state</c> partition: loads it from durable state and forwards calls.
/// Contains no transaction logic.
/// </summary>
/// <remarks>
/// Reentrant, so that writing the previous transaction's markers does not block requests. Interleaved calls share <c>_live</c>, which
/// changes only between awaits. Orleans may create a duplicate activation on another silo. This is harmless: its term has a different
/// epoch, and the log accepts only the newest.
/// </remarks>
[Reentrant, NodePlacement, GrainType("led-transaction")]
internal sealed class LedTransactionGrain(
    TransactionPartitions partitions,
    IProducerIds ids,
    TransactionMarkers markers,
    TransactionVotes votes,
    TransactionOptions options,
    TimeProvider time,
    ILogger<LiveTransaction> logger,
    ClientLimits? limits = null
) : Grain, ILedTransactionGrain, IGetsForwardedCalls
{
    private LiveTransaction? _live;

    private GrainStay Stay => field ??= new(this, limits);

    private string TransactionalId => NodeKey.Parse(this.GetPrimaryKeyString()).Key;

    public Task<ProducerReply> InitProducer(InitProducerRequest request) =>
        RunAsync(
            live =>
                !live.Exists && limits?.TransactionalIds.TryAdd(ClientLimits.Caller) is { } refusal
                    ? Task.FromResult(ProducerReply.Refused(ErrorCode.PolicyViolation, refusal))
                    : live.InitAsync(request),
            ProducerReply.Refused
        );

    public Task<TransactionReply> Enter(EnterTransactionRequest request) =>
        RunAsync(live => live.EnterAsync(request), (error, message) => new TransactionReply(error, message));

    public Task<ProducerReply> End(EndTransactionRequest request) => RunAsync(live => live.EndAsync(request), ProducerReply.Refused);

    public Task<VoteReply> LeaveToTree(LeaveToTreeRequest request) =>
        RunAsync(live => live.LeaveToTreeAsync(request), (error, message) => new VoteReply(error, message, null));

    public Task<TransactionDescription> Describe() =>
        RunAsync(
            live => Task.FromResult(live.Describe()),
            (error, message) => TransactionDescription.Refused(error, message, TransactionalId)
        );

    public Task Maintain() =>
        RunAsync(
            async live =>
            {
                await live.MaintainAsync();
                return true;
            },
            (_, _) => false
        );

    // The only place where expected failures are converted to error responses.
    private async Task<T> RunAsync<T>(Func<LiveTransaction, Task<T>> action, Func<ErrorCode, string, T> refuse)
    {
        LiveTransaction live;
        try
        {
            do
            {
                live = await EnsureLiveAsync();
            } while (live.IsClosed);
        }
        catch (CoordinatorUnavailableException exception)
        {
            return refuse(exception.Error, exception.Message);
        }
        catch (TimeoutException)
        {
            return refuse(ErrorCode.CoordinatorLoadInProgress, "The coordinator is loading transaction state. Try again.");
        }
        if (!live.HoldsLease)
        {
            // Many answers need no append, so nothing else would show that another silo has taken over.
            return refuse(ErrorCode.CoordinatorLoadInProgress, "The coordinator is waiting for its in-sync replicas. Try again.");
        }
        Stay.BeginCall();
        try
        {
            T reply = await action(live);
            KeepWhileCompleting();
            return reply;
        }
        finally
        {
            Stay.EndCall(holdsNothing: !live.Exists);
        }
    }

    private async ValueTask<LiveTransaction> EnsureLiveAsync()
    {
        if (_live is not { IsClosed: false })
        {
            TransactionsTerm term = await partitions
                .Of(TransactionalId)
                .GetTermAsync()
                .WaitAsync(TimeSpan.FromMilliseconds(options.LoadWaitMs), time);
            if (_live is not { IsClosed: false })
            {
                _live = new LiveTransaction(
                    TransactionalId,
                    term,
                    new TransactionContext(ids, markers, votes, options, time, logger, KeepWhileCompleting)
                );
            }
        }
        return _live;
    }

    // Keeps the grain active while markers are being written, so that a new activation does not write them again.
    private void KeepWhileCompleting() => DelayDeactivation(_live is { IsCompleting: true } ? Timeout.InfiniteTimeSpan : TimeSpan.Zero);
}
