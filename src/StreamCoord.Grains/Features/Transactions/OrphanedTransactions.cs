using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// After a loss of history, a partition can have an open transaction that no coordinator will end. It would block read_committed consumers
/// for good, so the partition's leader aborts it (ADR 0064). One per silo.
/// </summary>
internal sealed partial class OrphanedTransactions(
    ReplicaRegistry replicas,
    LeadershipCache rows,
    InternalTopics internalTopics,
    ITopicNames names,
    IGrainFactory grains,
    TransactionOptions options,
    TimeProvider time,
    ILogger<OrphanedTransactions> logger
) : BackgroundJob(new JobSchedule(options.CheckIntervalMs) { RunsAtStartup = false }, time, logger)
{
    // The first open transaction of each partition in the last round. Most end before the next, and so cost no call.
    private HashSet<(TopicPartition Partition, Offset From)> _open = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        HashSet<(TopicPartition Partition, Offset From)> before = _open;
        _open = [.. ListOpen()];
        TopicPartition[] held = [.. _open.Intersect(before).Select(each => each.Partition)];
        if (held.Length == 0)
        {
            return;
        }
        // A coordinator lists a transaction until its markers are written. So it lists each that is open before and after that call.
        ProducerDescription[][] open = await Task.WhenAll(held.Select(ReadOpenAsync));
        ListTransactionsReply known = await grains.GetGrain<ITransactionCatalogueGrain>(0).List();
        if (known.Error != ErrorCode.None)
        {
            return;
        }
        ILookup<long, TransactionDescription> byProducer = known.Transactions.ToLookup(each => each.ProducerId);
        foreach ((TopicPartition partition, ProducerDescription[] producers) in held.Zip(open))
        {
            stopping.ThrowIfCancellationRequested();
            if (producers.Where(each => !byProducer[each.ProducerId].Any(state => MayEnd(state, each))).ToArray() is [_, ..] orphans)
            {
                foreach (ProducerDescription orphan in orphans.Intersect(await ReadOpenAsync(partition)))
                {
                    await AbortAsync(partition, orphan);
                }
            }
        }
    }

    // A producer that still has its epoch can begin another transaction, which a marker from here would abort.
    private static bool MayEnd(TransactionDescription state, ProducerDescription open) =>
        state.ProducerEpoch <= open.Epoch
        || state.State is not (TransactionState.Empty or TransactionState.CompleteCommit or TransactionState.CompleteAbort);

    private static bool HasLostHistory(LeadershipRow row) => row.LeaderEpoch.Value >= UncleanEpochs.Step;

    // The transactions of a mirror's copy, and of a topic that is being restored, belong to another cluster.
    private IEnumerable<(TopicPartition, Offset)> ListOpen()
    {
        bool haveCoordinatorsLost =
            internalTopics.Find(CoordinatorTopics.TransactionState) is { } states && rows.RowsOf(states.TopicId).Any(HasLostHistory);
        return from replica in replicas.All
            where replica.IsLeading && (haveCoordinatorsLost || HasLostHistory(replica.Row))
            where replica.IsInternal || replica is { IsConfigured: true, Log.Config.Mirror: null }
            let start = replica.Log.LastStableOffset
            where start < replica.Log.HighWatermark
            let name = names.FindName(replica.TopicId)
            where name is not null
            select (new TopicPartition(name, replica.Partition), start);
    }

    private async Task<ProducerDescription[]> ReadOpenAsync(TopicPartition partition) =>
        [.. (await LeaderOf(partition).DescribeProducers()).Producers.Where(each => each.OpenTransactionFrom != Offset.None)];

    private async Task AbortAsync(TopicPartition partition, ProducerDescription orphan)
    {
        MarkerReply reply = await LeaderOf(partition)
            .WriteMarker(new ProducerMarker(orphan.ProducerId, orphan.Epoch, IsCommit: false, orphan.CoordinatorEpoch));
        if (reply.Error == ErrorCode.None)
        {
            LogAborted(logger, orphan.ProducerId, orphan.OpenTransactionFrom, partition);
        }
    }

    private IPartitionGrain LeaderOf(TopicPartition partition) => grains.GetGrain<IPartitionGrain>(partition.ToString());

    [LoggerMessage(
        2713,
        LogLevel.Warning,
        "The transaction of producer {ProducerId} from offset {From} of {Partition} was aborted, because its outcome was lost in an unclean "
            + "election or a recovery. Other partitions may have committed it."
    )]
    private static partial void LogAborted(ILogger logger, long producerId, Offset from, TopicPartition partition);
}
