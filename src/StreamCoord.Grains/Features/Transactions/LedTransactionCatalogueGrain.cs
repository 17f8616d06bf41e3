using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Lists the transactional ids in the <c>__transaction_state</c> partitions that this silo leads. Stateless.</summary>
[Reentrant, NodePlacement, GrainType("led-transaction-catalogue")]
internal sealed class LedTransactionCatalogueGrain(TransactionPartitions partitions) : Grain, ILedTransactionCatalogueGrain
{
    public async Task<ListTransactionsReply> List()
    {
        List<TransactionDescription> transactions = [];
        (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<TransactionsTerm>> used) = await partitions.FindLedAsync();
        try
        {
            foreach (CoordinatorPartition<TransactionsTerm> partition in used)
            {
                TransactionsTerm term = await partition.GetTermAsync();
                await term.RequireLeaseAsync();
                transactions.AddRange(term.All.Select(pair => LiveTransaction.Describe(pair.Key, pair.Value)));
            }
        }
        catch (CoordinatorUnavailableException exception)
        {
            return new ListTransactionsReply(exception.Error, $"The list would be incomplete. {exception.Message}", transactions);
        }
        return new ListTransactionsReply(ErrorCode.None, null, transactions) { Partitions = led };
    }
}
