using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups.Transactions;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Writes commit and abort markers to a transaction's partitions, retrying until all succeed. Thread-safe.</summary>
internal sealed partial class TransactionMarkers(
    IGrainFactory grains,
    TransactionPartitions partitions,
    DeletedTopicMarkers deleted,
    DatabaseOutage outage,
    TimeProvider time,
    Attempts attempts,
    ILogger<TransactionMarkers> logger
)
{
    private const int PauseMsMax = 2_000;

    private enum Outcome
    {
        Written,

        /// <summary>Written, after an attempt that got no response and may still be on its way.</summary>
        MayArriveAgain,

        Interrupted,
    }

    /// <summary>
    /// Writes the markers of a prepared transaction. Returns true once every partition has its marker or no longer needs one. Returns false
    /// if the term ends first; the next term then starts over.
    /// </summary>
    public async Task<bool> WriteAsync(string transactionalId, TransactionImage decided, TransactionsTerm term)
    {
        var marker = new ProducerMarker(
            decided.ProducerId,
            decided.ProducerEpoch,
            decided.State == TransactionState.PrepareCommit,
            term.CoordinatorEpoch
        )
        {
            AbortedEpoch = decided.AbortedEpoch,
        };
        Outcome[] outcomes = await Task.WhenAll(
            decided.Partitions.Select(partition => RetryAsync(transactionalId, partition, () => WriteByNameAsync(partition, marker), term))
        );
        // A silo can become a coordinator before it has read the tree.
        if (await Task.WhenAny(deleted.Loaded, term.Ended) != deleted.Loaded)
        {
            return false;
        }
        // Listed afterwards, so that it has every topic that lost its name before its marker arrived.
        IEnumerable<Task<Outcome>> former =
            from partition in decided.Partitions
            from topicId in deleted.ListFormer(partition.Topic, decided)
            select RetryAsync(transactionalId, partition, deleted.Prepare(topicId, partition, marker), term);
        outcomes = [.. outcomes, .. await Task.WhenAll(former)];
        if (outcomes.Contains(Outcome.MayArriveAgain))
        {
            await FenceAsync(transactionalId, term);
        }
        return Array.TrueForAll(outcomes, outcome => outcome == Outcome.Written);
    }

    // A marker names no transaction, so a late one would end the producer's next. The next term's markers fence it by their epoch.
    private async Task FenceAsync(string transactionalId, TransactionsTerm term)
    {
        // No term can begin without the cluster's store. Until that is back, only this producer waits, and this term serves the others.
        while (!term.HasEnded && outage.Describe() is not null)
        {
            await Task.WhenAny(term.Ended.WaitAsync(TimeSpan.FromMilliseconds(PauseMsMax), time));
        }
        if (term.HasEnded)
        {
            return;
        }
        LogFencing(logger, transactionalId);
        term.Dispose();
        // That has interrupted the other producers' markers, for which consumers wait. After a failure, the maintenance resumes them.
        attempts.TryAsync(() => ResumeAsync(partitions.Of(transactionalId))).Ignore();
    }

    private async Task ResumeAsync(CoordinatorPartition<TransactionsTerm> partition)
    {
        IEnumerable<string> decided = (await partition.GetTermAsync()).All.Where(each => each.Value.IsDecided).Select(each => each.Key);
        await Task.WhenAll(decided.Select(id => grains.GetGrain<ITransactionGrain>(id).Maintain()));
    }

    private async Task<Outcome> RetryAsync(
        string transactionalId,
        TopicPartition partition,
        Func<Task<MarkerReply>> write,
        TransactionsTerm term
    )
    {
        (Backoff backoff, Outcome success) = (new(50, PauseMsMax), Outcome.Written);
        while (!term.HasEnded)
        {
            MarkerReply reply = await TryWriteAsync(write);
            switch (reply.Error)
            {
                // No marker is needed if the topic was deleted or a newer epoch has fenced the producer.
                case ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidProducerEpoch:
                    return success;
                case ErrorCode.TransactionCoordinatorFenced:
                    return Outcome.Interrupted;
            }
            success = reply.MayArriveLate ? Outcome.MayArriveAgain : success;
            LogPending(logger, transactionalId, partition, reply.Error.WireName(), reply.Message);
            // Stop waiting early if the term ends.
            await Task.WhenAny(term.Ended, backoff.WaitAsync(time, CancellationToken.None));
        }
        return Outcome.Interrupted;
    }

    private async Task<MarkerReply> WriteByNameAsync(TopicPartition partition, ProducerMarker marker)
    {
        MarkerReply reply = await grains.GetGrain<IPartitionGrain>(partition.ToString()).WriteMarker(marker);
        return reply.Error == ErrorCode.UnknownTopicOrPartition && await deleted.IsUndecidedAsync(partition.Topic)
            ? new(ErrorCode.LeaderNotAvailable, "The topic is being deleted.")
            : reply;
    }

    private static async Task<MarkerReply> TryWriteAsync(Func<Task<MarkerReply>> write)
    {
        try
        {
            return await write();
        }
#pragma warning disable CA1031 // The marker must be retried after any failure.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return new MarkerReply(ErrorCode.RequestTimedOut, exception.Message) { MayArriveLate = true };
        }
    }

    [LoggerMessage(
        2702,
        LogLevel.Warning,
        "Failed to write the transaction marker of {TransactionalId} to {Partition}; retrying: {Error}, {Reason}"
    )]
    private static partial void LogPending(ILogger logger, string transactionalId, TopicPartition partition, string error, string? reason);

    [LoggerMessage(
        2709,
        LogLevel.Information,
        "The coordinator of {TransactionalId} begins a new epoch, because one of its markers got no response and could still arrive."
    )]
    private static partial void LogFencing(ILogger logger, string transactionalId);
}
