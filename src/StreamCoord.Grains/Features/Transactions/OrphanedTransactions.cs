using Microsoft.Extensions.Logging;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Partitions;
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
    LeaderAppends appends,
    IGrainFactory grains,
    TransactionOptions options,
    TimeProvider time,
    ILogger<OrphanedTransactions> logger
) : BackgroundJob(new JobSchedule(options.CheckIntervalMs) { RunsAtStartup = false }, time, logger)
{
    // The first open transaction of each partition in the last round. Most end before the next, and so cost no call.
    private HashSet<Held> _open = [];

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        HashSet<Held> before = _open;
        _open = [.. ListOpen()];
        Held[] held = [.. _open.Intersect(before)];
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
        foreach ((Held each, ProducerDescription[] producers) in held.Zip(open))
        {
            foreach (ProducerDescription producer in producers.Intersect(await ReadOpenAsync(each)))
            {
                stopping.ThrowIfCancellationRequested();
                if (await TryAbortAsync(each, producer, [.. byProducer[producer.ProducerId]]) is { Error: ErrorCode.None })
                {
                    LogAborted(logger, producer.ProducerId, producer.OpenTransactionFrom, each.Partition);
                }
            }
        }
    }

    private static bool IsOpen(TransactionDescription state) =>
        state.State is not (TransactionState.Empty or TransactionState.CompleteCommit or TransactionState.CompleteAbort);

    // The transactions of a mirror's copy, and of a topic that is being restored, belong to another cluster.
    private IEnumerable<Held> ListOpen()
    {
        bool haveCoordinatorsLost =
            internalTopics.Find(CoordinatorTopics.TransactionState) is { } states
            && rows.RowsOf(states.TopicId).Any(row => UncleanEpochs.FollowsLoss(row.LeaderEpoch));
        return from replica in replicas.All
            where replica.IsLeading && (haveCoordinatorsLost || !replica.Doubts.IsEmpty)
            where replica.IsInternal || replica is { IsConfigured: true, Log.Config.Mirror: null }
            let start = replica.Log.LastStableOffset
            where start < replica.Log.HighWatermark
            let name = names.FindName(replica.TopicId)
            where name is not null
            select new Held(new TopicPartition(name, replica.Partition), replica, start);
    }

    private async Task<ProducerDescription[]> ReadOpenAsync(Held held)
    {
        ProducersReply reply = await grains.GetGrain<IPartitionGrain>(held.Partition.ToString()).DescribeProducers();
        return [.. reply.Producers.Where(each => each.OpenTransactionFrom != Offset.None)];
    }

    // Returns null if a coordinator may still end the transaction, or if the marker could end the producer's next one.
    private async Task<MarkerReply?> TryAbortAsync(Held held, ProducerDescription producer, TransactionDescription[] states)
    {
        var marker = new ProducerMarker(producer.ProducerId, producer.Epoch, IsCommit: false, producer.CoordinatorEpoch);
        bool isFenced = Array.TrueForAll(states, state => !IsOpen(state) && state.ProducerEpoch > producer.Epoch);
        return isFenced ? await appends.WriteMarkerAsync(held.Partition, held.Replica, marker)
            : Array.Exists(states, state => state.Partitions.Contains(held.Partition)) ? null
            : await appends.TryEndDoubtedAsync(held.Partition, held.Replica, marker);
    }

    [LoggerMessage(
        2713,
        LogLevel.Warning,
        "The transaction of producer {ProducerId} from offset {From} of {Partition} was aborted, because the record of its outcome "
            + "was lost. Other partitions may have committed it."
    )]
    private static partial void LogAborted(ILogger logger, long producerId, Offset from, TopicPartition partition);

    private readonly record struct Held(TopicPartition Partition, PartitionReplica Replica, Offset From);
}
