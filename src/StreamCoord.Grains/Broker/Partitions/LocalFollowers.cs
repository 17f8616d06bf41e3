using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions;

/// <inheritdoc cref="ILocalFollowers"/>
internal sealed class LocalFollowers(ReplicaRegistry replicas, ITopicNames names) : ILocalFollowers
{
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
        Find(partition) is { } replica
            ? PartitionFailures.GuardAsync(
                partition,
                () => ReadAsync(replica, from, maxBytes, isolation, batchBytesMax, mode),
                PartitionFailures.RefuseFetch
            )
            : null;

    public Task? TryDownload(TopicPartition partition, Offset from) => Find(partition)?.Log.Tier.TryDownload(from);

    public FetchReply? TryLocate(TopicPartition partition, Offset from, int maxBytes, IsolationLevel isolation) =>
        Find(partition) is { CommittedKnown.IsCompleted: true } replica ? replica.Log.Reads.TryLocate(from, maxBytes, isolation) : null;

    /// <inheritdoc/>
    public PartitionRange? TryGetRange(TopicPartition partition)
    {
        if (Find(partition) is not { } replica)
        {
            return null;
        }
        // The offsets advance concurrently. Reading them in this order keeps each at or below the next.
        (Offset start, Offset stable) = (replica.Log.StartOffset, replica.Log.LastStableOffset);
        return new PartitionRange(start, stable, replica.Log.HighWatermark, replica.Row.LeaderEpoch);
    }

    /// <inheritdoc/>
    public Task? TryWait(TopicPartition partition, Offset above, IsolationLevel isolation, CancellationToken cancellationToken) =>
        Find(partition)?.Log.Reads.WaitForRecordsAsync(above, isolation, cancellationToken);

    /// <summary>Reads from a follower replica.</summary>
    internal static async Task<FetchReply> ReadAsync(
        PartitionReplica replica,
        Offset from,
        int maxBytes,
        IsolationLevel isolation,
        int batchBytesMax = int.MaxValue,
        ReadMode mode = ReadMode.Pooled
    )
    {
        PartitionLog log = replica.Log;
        if (!replica.CommittedKnown.IsCompleted)
        {
            return Ahead(log, from, log.HighWatermark, log.StartOffset);
        }
        FetchReply reply = await log.Reads.ReadAsync(from, maxBytes, isolation, batchBytesMax, mode);
        // Checked after the read, because the log may have grown. Only the leader knows whether an offset beyond this log's end exists.
        return reply.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange && from > reply.HighWatermark && from <= log.EndOffset
            ? Ahead(log, from, reply.HighWatermark, reply.LogStartOffset)
            : reply;
    }

    private static FetchReply Ahead(PartitionLog log, Offset from, Offset highWatermark, Offset start) =>
        new(
            ErrorCode.OffsetNotAvailable,
            $"Offset {from} is not yet available on this follower, whose high watermark is {highWatermark}. "
                + $"Retry, or fetch from the leader.",
            RecordData.Empty,
            highWatermark,
            start,
            Offset.None
        )
        {
            LastStableOffset = Offset.Min(log.LastStableOffset, highWatermark),
        };

    // Excludes a replica that is the leader or about to become it.
    public PartitionReplica? Find(TopicPartition partition) =>
        names.FindId(partition.Topic) is { } topicId
        && replicas.TryFind(topicId, partition.Partition) is { MayLead: false, IsRemoved: false, Row.HasOneCopy: false } replica
        && replica.IsOf(partition.Topic)
            ? replica
            : null;
}
