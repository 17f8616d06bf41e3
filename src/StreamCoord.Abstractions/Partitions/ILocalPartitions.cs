using StreamCoord.Transactions;

namespace StreamCoord.Partitions;

/// <summary>
/// Gives this silo's gateways direct access to the partitions that it leads, without a grain call. If a method returns null, fall back to
/// <see cref="IPartitionGrain"/>, which resolves the leader.
/// </summary>
/// <remarks>Thread-safe. Unlike grain calls, one caller's appends to a partition run in call order.</remarks>
internal interface ILocalPartitions : IReadablePartitions
{
    /// <summary>Cancelled while this silo's disk has stalled in a cluster. Requests may then hang, or see outdated leaders.</summary>
    CancellationToken Stalled => CancellationToken.None;

    /// <summary>The leader known to this silo, for use when another method returns null. If this is null too, call the grain.</summary>
    PartitionLeader? FindLeader(TopicPartition partition);

    /// <summary>
    /// Appends like <see cref="IPartitionGrain.Append"/>. The batches are queued before this returns. Null means call the grain instead.
    /// The caller must not block when it resumes, because that may be on a disk thread, which other appends share.
    /// </summary>
    Task<AppendReply>? TryAppend(TopicPartition partition, AppendRequest request);

    /// <summary>
    /// Ensures that the partition is in the batch's transaction before the append (KIP-890), with at most one coordinator call per
    /// transaction. Returns <see cref="ErrorCode.NotLeaderOrFollower"/> if this silo is not the leader.
    /// </summary>
    /// <param name="partition">The partition.</param>
    /// <param name="transactionalId">The producer's transactional id.</param>
    /// <param name="batch">The batch that is to be appended.</param>
    /// <param name="enters">True to add the partition to the transaction; false to verify that it was added.</param>
    ValueTask<TransactionReply> AdmitAsync(TopicPartition partition, string transactionalId, ReadOnlyMemory<byte> batch, bool enters);

    /// <summary>Like <see cref="AdmitAsync"/>, with one coordinator call for all batches. Returns their replies in order.</summary>
    async ValueTask<IReadOnlyList<TransactionReply>> AdmitAllAsync(
        IReadOnlyList<(TopicPartition Partition, ReadOnlyMemory<byte> Batch)> batches,
        string transactionalId,
        bool enters
    ) =>
        await Task.WhenAll(batches.Select(each => AdmitAsync(each.Partition, transactionalId, each.Batch, enters).AsTask()))
            .ConfigureAwait(false);
}
