using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Appends to the partitions that this silo leads, for both the Kafka gateway and the grain. Admits an append to its partition and its
/// transaction, and then passes it to the topic's checks. One per silo; thread-safe.
/// </summary>
internal sealed class LeaderAppends(IGrainFactory grains, AppendChecks checks)
{
    /// <summary>See <see cref="IPartitionGrain.Append"/>. Without a transactional id, the batches are queued before this returns.</summary>
    public Task<AppendReply> AppendAsync(TopicPartition partition, PartitionReplica replica, AppendRequest request)
    {
        if ((replica.CheckAppend(request.Acks) ?? replica.CheckConfigured()) is var (error, message))
        {
            return Task.FromResult(AppendReply.Refused(error, message));
        }
        if (TopicName.IsInternal(partition.Topic) && request.Term is null)
        {
            return Task.FromResult(
                AppendReply.Refused(
                    ErrorCode.InvalidTopicException,
                    $"'{partition.Topic}' is an internal topic: clients cannot write to it."
                )
            );
        }
        return request.TransactionalId is { } id
            ? AppendInTransactionAsync(partition, replica, request, id)
            : ValidateAsync(partition.Topic, replica, request);
    }

    private async Task<AppendReply> AppendInTransactionAsync(
        TopicPartition partition,
        PartitionReplica replica,
        AppendRequest request,
        string transactionalId
    )
    {
        TransactionReply admitted = await TransactionInquiry.AdmitAsync(
            replica.Log.Transactions,
            grains,
            transactionalId,
            request.Data.Bytes,
            partition,
            enters: true
        );
        return admitted.Error == ErrorCode.None
            ? await ValidateAsync(partition.Topic, replica, request)
            : AppendReply.Refused(admitted.Error, admitted.Message ?? admitted.Error.WireName());
    }

    // Only the service's own writers name an epoch. A topic's checks do not apply to them.
    private Task<AppendReply> ValidateAsync(string topic, PartitionReplica replica, AppendRequest request) =>
        request.Term is not null ? replica.Log.AppendInlineAsync(request)
        : replica.Log.Config.IndexesKeys ? ConfirmConflictAsync(replica, checks.AppendAsync(topic, replica, request))
        : checks.AppendAsync(topic, replica, request);

    // A conflict reads the log without writing to it, so it needs the lease. A deposed leader would name an outdated offset.
    // It would also refuse a sequence number, and the producer would then send the batch as a new one, which conflicts with itself.
    private static async Task<AppendReply> ConfirmConflictAsync(PartitionReplica replica, Task<AppendReply> appending)
    {
        AppendReply reply = await appending.ConfigureAwait(false);
        bool hasReadLog = reply.Conflicts is not null || reply.Error == ErrorCode.OutOfOrderSequenceNumber;
        return hasReadLog && replica.CheckRead() is var (error, message) ? AppendReply.Refused(error, message) : reply;
    }
}
