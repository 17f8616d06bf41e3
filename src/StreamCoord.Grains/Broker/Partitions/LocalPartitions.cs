using System.Collections.Concurrent;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Looks up this silo's leader replicas, and the leaders of other partitions, by topic name. Partition grains populate it when they are
/// called.
/// </summary>
internal sealed class LocalPartitions(IGrainFactory grains, LeadershipCache rows, LeaderAppends appends, LogManager logs)
    : ILocalPartitions,
        ICopyProgress
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionReplica> _replicas = new();
    private readonly ConcurrentDictionary<string, TopicId> _topics = new();

    public CancellationToken Stalled => logs.Stalls.Abandoned;

    /// <summary>Registers a local replica. Lookups return it only while it is the leader.</summary>
    public void Add(TopicPartition partition, PartitionReplica replica) => _replicas[partition] = replica;

    /// <summary>Records a topic's id; null if the topic does not exist.</summary>
    public void Learn(string topic, TopicId? topicId)
    {
        if (topicId is { } known)
        {
            _topics[topic] = known;
        }
        else
        {
            _topics.TryRemove(topic, out _);
        }
    }

    /// <inheritdoc/>
    public PartitionLeader? FindLeader(TopicPartition partition) =>
        _topics.TryGetValue(partition.Topic, out TopicId topicId) && rows.FindNamed(topicId, partition) is { } row
            ? new PartitionLeader(row.LeaderNode ?? row.InSync.Members[0].Node, row.LeaderEpoch)
            : null;

    // Returns null if the log needs a new epoch, which the grain claims.
    public Task<AppendReply>? TryAppend(TopicPartition partition, AppendRequest request) =>
        Find(partition) is { Log.NeedsEpoch: false } replica
            ? PartitionFailures.GuardAsync(partition, () => appends.AppendAsync(partition, replica, request), AppendReply.Refused)
            : null;

    /// <inheritdoc/>
    public async ValueTask<TransactionReply> AdmitAsync(
        TopicPartition partition,
        string transactionalId,
        ReadOnlyMemory<byte> batch,
        bool enters
    ) => (await AdmitAllAsync([(partition, batch)], transactionalId, enters))[0];

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<TransactionReply>> AdmitAllAsync(
        IReadOnlyList<(TopicPartition Partition, ReadOnlyMemory<byte> Batch)> batches,
        string transactionalId,
        bool enters
    )
    {
        var replies = new TransactionReply[batches.Count];
        List<(int Position, TransactionalWriter Writer, TransactionTarget Target)> unknown = [];
        for (int i = 0; i < replies.Length; i++)
        {
            (TopicPartition partition, ReadOnlyMemory<byte> batch) = batches[i];
            PartitionReplica? replica = Find(partition);
            replies[i] = replica is null
                ? new(ErrorCode.NotLeaderOrFollower, $"This node is not the leader of {partition}.")
                : TransactionReply.Done;
            if (
                replica is not null
                && TransactionalWriter.Of(batch.Span, transactionalId, enters) is { } writer
                && !replica.Log.Appends.Transactions.IsKnown(writer.ProducerId, writer.ProducerEpoch)
            )
            {
                unknown.Add((i, writer, new(partition, replica.Log.Appends.Transactions, replica.Doubts)));
            }
        }
        // A correct producer has one identity in all its batches.
        foreach (var same in unknown.GroupBy(each => each.Writer))
        {
            TransactionReply[] admitted = await TransactionInquiry.AdmitAllAsync(grains, same.Key, [.. same.Select(each => each.Target)]);
            foreach ((int position, TransactionReply reply) in same.Select(each => each.Position).Zip(admitted))
            {
                replies[position] = reply;
            }
        }
        return replies;
    }

    /// <inheritdoc/>
    public Task<FetchReply>? TryFetch(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation) =>
        TryFetch(partition, from, maxBytes, int.MaxValue, isolation);

    /// <inheritdoc/>
    public Task<FetchReply>? TryFetch(TopicPartition partition, Offset from, int maxBytes, int batchBytesMax, IsolationLevel isolation) =>
        TryFetch(partition, from, maxBytes, batchBytesMax, isolation, ReadMode.Pooled);

    public Task<FetchReply>? TryFetch(
        TopicPartition partition,
        Offset from,
        int maxBytes,
        int batchBytesMax,
        IsolationLevel isolation,
        ReadMode mode
    ) =>
        FindReadable(partition) is { } replica
            ? PartitionFailures.GuardAsync(
                partition,
                () => replica.Log.Reads.ReadAsync(from, maxBytes, isolation, batchBytesMax, mode),
                PartitionFailures.RefuseFetch
            )
            : null;

    public Task? TryDownload(TopicPartition partition, Offset from) => Find(partition)?.Log.Tier.TryDownload(from);

    public FetchReply? TryLocate(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation) =>
        FindReadable(partition)?.Log.Reads.TryLocate(from, maxBytes, isolation);

    /// <inheritdoc/>
    public PartitionRange? TryGetRange(TopicPartition partition)
    {
        if (FindReadable(partition)?.Log is not { } log)
        {
            return null;
        }
        // The offsets advance concurrently. Reading them in this order keeps each at or below the next.
        (Offset start, Offset stable) = (log.StartOffset, log.LastStableOffset);
        return new PartitionRange(start, stable, log.HighWatermark, log.Epoch);
    }

    /// <inheritdoc/>
    public Task? TryWait(TopicPartition partition, Offset above, IsolationLevel isolation, CancellationToken cancellationToken) =>
        FindReadable(partition)?.Log.Reads.WaitForRecordsAsync(above, isolation, cancellationToken);

    /// <inheritdoc/>
    public IReadOnlyList<CopyEnd> FindInSync(TopicPartition partition)
    {
        List<CopyEnd> found = [];
        if (Find(partition) is { Row.HasOneCopy: false } replica)
        {
            replica.UnderGate(leader => found.AddRange(leader.InSyncPeers.Select(peer => new CopyEnd(peer.Node, peer.AcknowledgedOffset))));
        }
        return found;
    }

    /// <inheritdoc/>
    public void SendReaders(TopicPartition partition, NodeId node) => Find(partition)?.UnderGate(leader => leader.ReadFrom(node));

    /// <inheritdoc cref="TopicBindings.Allows"/>
    public bool IsNamed(TopicId topicId, string topic) => rows.Bindings.Allows(topicId, topic);

    public PartitionReplica? Find(TopicPartition partition) =>
        _replicas.TryGetValue(partition, out PartitionReplica? replica) && replica.IsLeading && replica.IsOf(partition.Topic)
            ? replica
            : null;

    private PartitionReplica? FindReadable(TopicPartition partition) =>
        Find(partition) is { } replica && replica.Admission.CheckRead() is null ? replica : null;
}
