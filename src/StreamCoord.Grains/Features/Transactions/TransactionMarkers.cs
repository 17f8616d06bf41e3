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
        bool[] written = await Task.WhenAll(decided.Partitions.Select(partition => WriteAsync(transactionalId, partition, marker, term)));
        return Array.TrueForAll(written, one => one);
    }

    private async Task<bool> WriteAsync(string transactionalId, TopicPartition partition, ProducerMarker marker, TransactionsTerm term)
    {
        TimeSpan pause = FirstPause;
        while (!term.HasEnded)
        {
            (ErrorCode error, string? message) = await TryWriteAsync(partition, marker);
            switch (error)
            {
                // No marker is needed if the topic was deleted or a newer epoch has fenced the producer.
                case ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidProducerEpoch:
                    return true;
                case ErrorCode.TransactionCoordinatorFenced:
                    return false;
            }
            LogPending(logger, transactionalId, partition, error.WireName(), message);
            // Stop waiting early if the term ends.
            await Task.WhenAny(term.Ended, Task.Delay(pause, time));
            pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, LongestPause.Ticks));
        }
        return false;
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
            return (ErrorCode.UnknownServerError, exception.Message);
        }
    }

    [LoggerMessage(
        2702,
        LogLevel.Warning,
        "Failed to write the transaction marker of {TransactionalId} to {Partition}; retrying: {Error}, {Reason}"
    )]
    private static partial void LogPending(ILogger logger, string transactionalId, TopicPartition partition, string error, string? reason);
}
