using Microsoft.Extensions.Logging;
using StreamCoord.Figures;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// Appends to the partitions that this silo leads, for both the Kafka gateway and the grain. Admits an append to its partition and its
/// transaction, and then passes it to the topic's checks. One per silo; thread-safe.
/// </summary>
/// <remarks>
/// A coordinator answers from memory, so a batch that reached its log in another way would make its answers wrong. The topic's name alone
/// therefore decides who writes, and nothing that can change with the leadership.
/// </remarks>
internal sealed partial class LeaderAppends(
    IGrainFactory grains,
    AppendChecks checks,
    IEnumerable<IMarkedTopic> markedTopics,
    ILogger<LeaderAppends> logger,
    RecentWriters? writers = null
)
{
    /// <summary>See <see cref="IPartitionGrain.Append"/>. Without a transactional id, the batches are queued before this returns.</summary>
    public Task<AppendReply> AppendAsync(TopicPartition partition, PartitionReplica replica, AppendRequest request)
    {
        if (request.TopicId is { } meant && meant != replica.TopicId)
        {
            return Task.FromResult(
                AppendReply.Refused(ErrorCode.UnknownTopicOrPartition, $"Topic '{partition.Topic}' was created again. Retry.")
            );
        }
        if ((replica.Admission.CheckAppend(request.Acks) ?? replica.CheckConfigured()) is var (error, message))
        {
            return Task.FromResult(AppendReply.Untouched(error, message));
        }
        if (TopicName.IsInternal(partition.Topic) && (request.Term is null || CoordinatorTopics.All.Contains(partition.Topic)))
        {
            return Task.FromResult(
                AppendReply.Refused(
                    ErrorCode.InvalidTopicException,
                    $"'{partition.Topic}' is an internal topic: clients cannot write to it."
                )
            );
        }
        Task<AppendReply> appending = request.TransactionalId is { } id
            ? AppendInTransactionAsync(partition, replica, request, id)
            : ValidateAsync(partition.Topic, replica, request);
        return request.Writer is { } writer && writers?.IsDue(replica.TopicId, writer) == true
            ? NoteWriterAsync(replica.TopicId, writer, appending)
            : appending;
    }

    /// <summary>See <see cref="IPartitionGrain.WriteMarker"/>.</summary>
    public async Task<MarkerReply> WriteMarkerAsync(TopicPartition partition, PartitionReplica replica, ProducerMarker marker) =>
        await TryEndDoubtedAsync(partition, replica, marker) ?? await AppendMarkerAsync(partition, replica, marker);

    /// <summary>Writes a marker only if it ends one of the <see cref="DoubtedTransactions"/>. Otherwise returns null.</summary>
    public Task<MarkerReply?> TryEndDoubtedAsync(TopicPartition partition, PartitionReplica replica, ProducerMarker marker) =>
        replica.Doubts.TryEndAsync(marker, async decided =>
        {
            MarkerReply reply = await AppendMarkerAsync(partition, replica, decided);
            if (reply.Error == ErrorCode.None && decided.IsCommit != marker.IsCommit)
            {
                LogAbortedInstead(logger, marker.ProducerId, partition);
            }
            return reply;
        });

    [LoggerMessage(
        2714,
        LogLevel.Error,
        "Producer {ProducerId} has committed a transaction, but its open records in {Partition} were aborted. The partition has lost its "
            + "newest records, so these may belong to a transaction that the producer aborted. Other partitions have committed theirs."
    )]
    private static partial void LogAbortedInstead(ILogger logger, long producerId, TopicPartition partition);

    private async Task<MarkerReply> AppendMarkerAsync(TopicPartition partition, PartitionReplica replica, ProducerMarker marker)
    {
        if (TopicName.IsInternal(partition.Topic))
        {
            // The other internal topics have no transactional records, so there is nothing to end.
            return markedTopics.FirstOrDefault(topic => topic.TopicName == partition.Topic) is { } coordinator
                ? await coordinator.WriteMarkerAsync(partition.Partition, marker)
                : new MarkerReply(ErrorCode.None, null);
        }
        // An open transaction blocks read_committed consumers, so it must be able to end on a full disk too.
        AppendReply reply = replica.Admission.CheckAppend(RequiredAcks.All, mayUseReserve: true) is var (error, message)
            ? AppendReply.Refused(error, message)
            : await replica.Log.Stalls.WaitAsync(replica.Log.Appends.AppendMarkerAsync(marker));
        return new MarkerReply(reply.Error, reply.Message);
    }

    private async Task<AppendReply> NoteWriterAsync(TopicId topic, string writer, Task<AppendReply> appending)
    {
        AppendReply reply = await appending.ConfigureAwait(false);
        if (reply.Error == ErrorCode.None)
        {
            writers?.Note(topic, writer);
        }
        return reply;
    }

    private async Task<AppendReply> AppendInTransactionAsync(
        TopicPartition partition,
        PartitionReplica replica,
        AppendRequest request,
        string transactionalId
    )
    {
        TransactionReply admitted = TransactionalWriter.Of(request.Data.Bytes.Span, transactionalId, enters: true) is { } writer
            ? await TransactionInquiry.AdmitAsync(grains, writer, new(partition, replica.Log.Appends.Transactions, replica.Doubts))
            : TransactionReply.Done;
        return admitted.Error == ErrorCode.None
            ? await ValidateAsync(partition.Topic, replica, request)
            : AppendReply.Refused(admitted.Error, admitted.Message ?? admitted.Error.WireName());
    }

    // Only the service's own writers name an epoch. A topic's checks do not apply to them.
    private Task<AppendReply> ValidateAsync(string topic, PartitionReplica replica, AppendRequest request) =>
        request.Term is not null ? replica.Log.Appends.AppendInlineAsync(request)
        : replica.Log.Config.IndexesKeys || !replica.Row.HasOneCopy
            ? ConfirmRefusalAsync(replica, checks.AppendAsync(topic, replica, request))
        : checks.AppendAsync(topic, replica, request);

    // These refusals read the log without writing to it, so they need the lease. A deposed leader would name an outdated offset in a
    // conflict. It would also refuse a correct sequence number, and the producer would then send its batches again as new ones.
    internal static async Task<AppendReply> ConfirmRefusalAsync(PartitionReplica replica, Task<AppendReply> appending)
    {
        AppendReply reply = await appending.ConfigureAwait(false);
        bool hasReadLog =
            reply.Conflicts is not null
            || reply.Error is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.InvalidTxnState
            || (reply.Error == ErrorCode.PolicyViolation && replica.Log.Maintenance.Refusal is not null);
        return hasReadLog && replica.Admission.CheckRead() is var (_, message)
            ? AppendReply.Refused(ErrorCode.NotLeaderOrFollower, message)
            : reply;
    }
}
