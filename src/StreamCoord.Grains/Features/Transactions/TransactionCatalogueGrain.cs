using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Lists transactional ids by querying every live node. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("transactioncatalogue")]
internal sealed class TransactionCatalogueGrain(IClusterNodes nodes, ClusterIdentity identity, CoordinatorCoverage coverage)
    : Grain,
        ITransactionCatalogueGrain
{
    public async Task<ListTransactionsReply> ListOwn()
    {
        // Checked first, because a partition that this silo takes over meanwhile may be missing from its list.
        string? gap = coverage.FindOrphans(CoordinatorTopics.TransactionState);
        ListTransactionsReply own = await ListAsync(identity.NodeId);
        return gap is null ? own : own with { Error = ErrorCode.CoordinatorLoadInProgress, Message = gap };
    }

    public async Task<ListTransactionsReply> List()
    {
        NodeId[] asked = [.. nodes.Alive.Select(replica => replica.Node).Append(identity.NodeId).Distinct()];
        ListTransactionsReply[] replies = await Task.WhenAll(asked.Select(ListAsync));
        string? gap = coverage.FindGap(
            CoordinatorTopics.TransactionState,
            replies.Where(reply => reply.Error == ErrorCode.None).SelectMany(reply => reply.Partitions ?? [])
        );
        ListTransactionsReply? failed = replies.FirstOrDefault(reply => reply.Error != ErrorCode.None);
        // During a leader change, two nodes may report the same id.
        return new ListTransactionsReply(
            failed?.Error ?? (gap is null ? ErrorCode.None : ErrorCode.CoordinatorNotAvailable),
            failed?.Message ?? gap,
            [.. replies.SelectMany(reply => reply.Transactions).DistinctBy(transaction => transaction.TransactionalId)]
        );
    }

    private Task<ListTransactionsReply> ListAsync(NodeId node) =>
        CoordinatorCalls.RunAsync(
            () => GrainFactory.GetGrain<ILedTransactionCatalogueGrain>(NodeKey.Of(node, "")).List(),
            (_, message) => new ListTransactionsReply(ErrorCode.CoordinatorNotAvailable, message, [])
        );
}
