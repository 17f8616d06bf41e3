using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Patterns;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Transactions;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Lists the transactional ids that this broker coordinates; clients query every broker. Filters by state, producer id, duration (version
/// 1+) and pattern (version 2+).
/// </summary>
internal sealed class ListTransactionsHandler(IGrainFactory grains, TimeProvider time)
    : ApiHandler<ListTransactionsRequest, ListTransactionsResponse>
{
    private const long AnyDuration = -1;

    /// <inheritdoc/>
    protected override async Task<ListTransactionsResponse> HandleAsync(ListTransactionsRequest request, KafkaRequestContext context)
    {
        Re2Pattern? pattern = null;
        if (
            !string.IsNullOrEmpty(request.TransactionalIdPattern)
            && Re2Pattern.TryParse(request.TransactionalIdPattern, out pattern) is not null
        )
        {
            return new ListTransactionsResponse { ErrorCode = (short)ErrorCode.InvalidRegularExpression };
        }
        ListTransactionsReply reply = await grains.GetGrain<ITransactionCatalogueGrain>(0).ListOwn();
        if (pattern?.CheckCost(reply.Transactions.Select(transaction => transaction.TransactionalId)) is not null)
        {
            return new ListTransactionsResponse { ErrorCode = (short)ErrorCode.InvalidRegularExpression };
        }
        HashSet<TransactionState> states = [.. request.StateFilters.Where(IsState).Select(Enum.Parse<TransactionState>)];
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        return new ListTransactionsResponse
        {
            ErrorCode = (short)reply.Error,
            UnknownStateFilters = [.. request.StateFilters.Where(name => !IsState(name)).Distinct()],
            TransactionStates =
            [
                .. reply
                    .Transactions.Where(IsWanted)
                    .Select(transaction => new ListTransactionsResponse.TransactionStateData
                    {
                        TransactionalId = transaction.TransactionalId,
                        ProducerId = transaction.ProducerId,
                        TransactionState = transaction.State.ToString(),
                    }),
            ],
        };

        bool IsWanted(TransactionDescription transaction) =>
            (request.StateFilters.Count == 0 || states.Contains(transaction.State))
            && (request.ProducerIdFilters.Count == 0 || request.ProducerIdFilters.Contains(transaction.ProducerId))
            && (
                request.DurationFilter == AnyDuration
                || (transaction.StartedMs >= 0 && nowMs - transaction.StartedMs > request.DurationFilter)
            )
            && context.Access.Quiet.AllowsTransactionalId(AclOperation.Describe, transaction.TransactionalId)
            && (pattern is null || pattern.Matches(transaction.TransactionalId));
    }

    private static bool IsState(string name) => Enum.GetNames<TransactionState>().Contains(name);
}
