using Microsoft.Extensions.Logging;
using StreamCoord.Groups.Transactions;
using StreamCoord.Partitions;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>Writes commit and abort markers to a transaction's partitions, retrying until all succeed. Thread-safe.</summary>
internal sealed partial class TransactionMarkers(IGrainFactory grains, TimeProvider time, ILogger<TransactionMarkers> logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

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
        );
        Outcome[] outcomes = await Task.WhenAll(
            decided.Partitions.Select(partition => WriteAsync(transactionalId, partition, marker, term))
        );
        if (outcomes.Contains(Outcome.MayArriveAgain))
        {
            // A marker names no transaction, so a late one would end the producer's next. The next term's markers fence it by their epoch.
            LogFencing(logger, transactionalId);
            term.Dispose();
        }
        return Array.TrueForAll(outcomes, outcome => outcome == Outcome.Written);
    }

    private async Task<Outcome> WriteAsync(string transactionalId, TopicPartition partition, ProducerMarker marker, TransactionsTerm term)
    {
        (TimeSpan pause, Outcome success) = (FirstPause, Outcome.Written);
        while (!term.HasEnded)
        {
            (ErrorCode error, string? message) = await TryWriteAsync(partition, marker);
            switch (error)
            {
                // No marker is needed if the topic was deleted or a newer epoch has fenced the producer.
                case ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidProducerEpoch:
                    return success;
                case ErrorCode.TransactionCoordinatorFenced:
                    return Outcome.Interrupted;
                case ErrorCode.RequestTimedOut:
                    success = Outcome.MayArriveAgain;
                    break;
            }
            LogPending(logger, transactionalId, partition, error.WireName(), message);
            // Stop waiting early if the term ends.
            await Task.WhenAny(term.Ended, Task.Delay(pause, time));
            pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, LongestPause.Ticks));
        }
        return Outcome.Interrupted;
    }

    private async Task<(ErrorCode Error, string? Message)> TryWriteAsync(TopicPartition partition, ProducerMarker marker)
    {
        try
        {
            MarkerReply reply = await grains.GetGrain<IPartitionGrain>(partition.ToString()).WriteMarker(marker);
            return (reply.Error, reply.Message);
        }
#pragma warning disable CA1031 // The marker must be retried after any failure.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return (ErrorCode.RequestTimedOut, exception.Message);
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
