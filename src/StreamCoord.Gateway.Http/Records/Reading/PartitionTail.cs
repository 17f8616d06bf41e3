using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Tails one partition and sends its records in order until canceled or the partition is deleted. Retries transient failures. Skips deleted
/// or corrupt offsets and notifies the client. One loop, one caller.
/// </summary>
internal sealed class PartitionTail(IPartitionGrain leader, int partition, int maxBytes, StreamOutput output, TimeProvider time)
{
    /// <summary>Below the grain's limit, so that a fetch does not linger after the client disconnects.</summary>
    private const int FetchWaitMs = 10_000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Tails from an offset. If the partition is deleted, notifies the client and returns.</summary>
    public async Task RunAsync(TopicId topicId, Offset from, CancellationToken stop)
    {
        while (true)
        {
            FetchReply? reply = await TryFetchAsync(from, stop);
            if (reply is null || reply.Error.IsRetriable())
            {
                await Task.Delay(RetryDelay, time, stop);
                continue;
            }
            if (reply.TopicId is { } read && read != topicId)
            {
                reply.Data.Dispose();
                await output.CloseAsync("Stream closed: The topic was deleted and created again.", stop);
                return;
            }
            Offset? next = NextOffset(from, reply);
            if (next is null)
            {
                await output.CloseAsync($"Stream closed: {reply.Message}", stop);
                return;
            }
            if (reply.NeededBytes > 0)
            {
                from = await output.WriteLargeAsync(
                    partition,
                    from,
                    reply.NeededBytes,
                    () => TryFetchAsync(from, stop, reply.NeededBytes),
                    stop
                );
            }
            else if (next != from)
            {
                from = await output.WriteAsync(partition, from, reply, stop);
            }
            else if (!reply.Data.Bytes.IsEmpty)
            {
                // The batches do not advance the offset, and an immediate retry would return the same.
                reply.Data.Dispose();
                await Task.Delay(RetryDelay, time, stop);
            }
        }
    }

    private async Task<FetchReply?> TryFetchAsync(Offset from, CancellationToken stop, int batchBytesMax = RequestMemory.BatchBytesMax)
    {
        try
        {
            return await leader.Fetch(new FetchRequest(from, maxBytes, FetchWaitMs) { BatchBytesMax = batchBytesMax }).WaitAsync(stop);
        }
        catch (Exception exception)
            when (exception is not OperationCanceledException && FailureTranslation.Expected(exception) is { IsRetriable: true })
        {
            return null;
        }
    }

    /// <summary>Returns the next offset to fetch, or null if the stream cannot continue.</summary>
    private static Offset? NextOffset(Offset from, FetchReply reply) =>
        reply.Error switch
        {
            ErrorCode.None => EndOf(from, reply),
            ErrorCode.OffsetOutOfRange => reply.LogStartOffset,
            ErrorCode.CorruptMessage when reply.SkipTo > from => reply.SkipTo,
            _ => null,
        };

    private static Offset EndOf(Offset from, FetchReply reply)
    {
        var sequence = new StreamCoord.Records.BatchSequence(reply.Data.Bytes.Span);
        while (sequence.MoveNext(out StreamCoord.Records.BatchHeader header, out _))
        {
            from = Offset.Max(from, header.NextOffset);
        }
        return from;
    }
}
