using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Log.Producers;
using StreamCoord.Partitions;
using StreamCoord.Topics;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>Serves reads by key on a partition's leader. Stateless.</summary>
/// <remarks>
/// A producer learns that its transaction is committed before the markers are written. So a read that has passed over an open transaction
/// asks its coordinator, and waits for the marker if the commit is decided. It never waits for a transaction that is still running.
/// </remarks>
internal static class KeyReads
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    /// <summary>See <see cref="IPartitionKeysGrain.ReadKeys"/>. The caller has checked the replica's lease.</summary>
    public static async Task<KeysReply> ReadAsync(
        TopicPartition partition,
        PartitionReplica replica,
        KeysRequest request,
        KeyClaims claims,
        IGrainFactory grains,
        TimeProvider time
    )
    {
        if (Check(partition, replica) is var (error, message))
        {
            return KeysReply.Refused(error, message);
        }
        if (request?.Queries is not { Count: <= KeysRequest.QueriesLimit } queries || queries.Contains(null))
        {
            return KeysReply.Refused(ErrorCode.InvalidRequest, $"A request can have {KeysRequest.QueriesLimit} queries, and no null.");
        }
        PartitionLog log = replica.Log;
        using var timeout = new CancellationTokenSource(WaitMax, time);
        try
        {
            if (request.Claimant is { } claimant)
            {
                await claims.SettleAsync(queries.Select(query => query.Key), claimant < partition.Partition).WaitAsync(timeout.Token);

                // A write that has timed out, or that an earlier leader has accepted, has no claim but may still be committed.
                for (Offset end = log.EndOffset; log.HighWatermark < end; )
                {
                    await log.Reads.WaitForRecordsAsync(end + -1, timeout.Token);
                }
                // The key may be only on a follower, which could still lead and commit it.
                if (!replica.Admission.HasAllThatMayCommit())
                {
                    return KeysReply.Refused(
                        ErrorCode.OffsetNotAvailable,
                        $"{partition} is starting a new leader epoch, which an in-sync replica has not confirmed yet. Retry."
                    );
                }
            }
            (KeysReply reply, IReadOnlyCollection<UndecidedTransaction> skipped) = await log.Keys.ReadAsync(request, timeout.Token);
            // The producers in a mirror's log belong to another cluster.
            if (skipped.Count == 0 || log.Config.Mirror is not null)
            {
                return Identify(reply, replica.TopicId);
            }
            if (await WaitForCommittingAsync(log, skipped, grains, timeout.Token) is { } refusal)
            {
                return refusal;
            }
            // What a second read passes over is still running, or began after this call.
            (reply, skipped) = skipped.Any(log.Keys.IsDecided) ? await log.Keys.ReadAsync(request, timeout.Token) : (reply, skipped);
            return request.Claimant is not null && skipped.Count > 0
                ? KeysReply.Refused(ErrorCode.ConcurrentTransactions, "The key was written by a transaction that has not ended. Retry.")
                : Identify(reply, replica.TopicId);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return KeysReply.Refused(
                ErrorCode.RequestTimedOut,
                $"{partition} has acknowledged writes or transactions that are not committed yet, and may change the answer. Retry."
            );
        }
    }

    /// <summary>See <see cref="IPartitionKeysGrain.DescribeKeys"/>.</summary>
    public static Task<KeyIndexDescription> DescribeAsync(TopicPartition partition, PartitionReplica replica) =>
        Check(partition, replica) is var (error, message)
            ? Task.FromResult(KeyIndexDescription.Refused(error, message))
            : replica.Log.Keys.DescribeAsync();

    private static KeysReply Identify(KeysReply reply, TopicId topicId) =>
        reply with
        {
            Results = [.. reply.Results.Select(result => result with { TopicId = topicId })],
        };

    private static (ErrorCode Error, string Message)? Check(TopicPartition partition, PartitionReplica replica) =>
        replica.CheckConfigured()
        ?? (replica.Log.Config.IndexesKeys ? null : (ErrorCode.InvalidRequest, TopicConfigs.DescribeMissingKeyIndex(partition.Topic)));

    private static async Task<KeysReply?> WaitForCommittingAsync(
        PartitionLog log,
        IReadOnlyCollection<UndecidedTransaction> skipped,
        IGrainFactory grains,
        CancellationToken cancellationToken
    )
    {
        Task<ListTransactionsReply>? all = null;
        foreach (UndecidedTransaction transaction in skipped.Where(transaction => !log.Keys.IsDecided(transaction)))
        {
            ListTransactionsReply known = await (
                log.Appends.Transactions.FindTransactionalId(transaction.ProducerId) is { } id
                    ? DescribeAsync(grains, id)
                    : all ??= grains.GetGrain<ITransactionCatalogueGrain>(0).List()
            ).WaitAsync(cancellationToken);
            if (known.Error != ErrorCode.None)
            {
                return KeysReply.Refused(
                    ErrorCode.UnstableOffsetCommit,
                    $"A key was written by a transaction whose coordinator cannot say yet whether it is committed. Retry. {known.Message}"
                );
            }
            if (known.Transactions.Any(each => each.State == TransactionState.PrepareCommit && each.ProducerId == transaction.ProducerId))
            {
                await log.Keys.WaitUntilDecidedAsync(transaction, cancellationToken);
            }
        }
        return null;
    }

    private static async Task<ListTransactionsReply> DescribeAsync(IGrainFactory grains, string transactionalId)
    {
        TransactionDescription found = await grains.GetGrain<ITransactionGrain>(transactionalId).Describe();
        return found.Error is ErrorCode.None or ErrorCode.TransactionalIdNotFound
            ? new(ErrorCode.None, null, [found])
            : new(found.Error, found.Message, []);
    }
}
