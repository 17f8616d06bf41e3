using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Tails one partition and sends its records in order until canceled or the partition is deleted. Retries transient failures. Skips deleted
/// or corrupt offsets, moves back after a loss of history, and notifies the client of both. One loop, one caller.
/// </summary>
internal sealed class PartitionTail(
    IPartitionGrain leader,
    int partition,
    int maxBytes,
    IsolationLevel isolation,
    StreamOutput output,
    TimeProvider time
)
{
    /// <summary>Below the grain's limit, so that a fetch does not linger after the client disconnects.</summary>
    private const int FetchWaitMs = 10_000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Tails from an offset. If the partition is deleted, notifies the client and returns.</summary>
    public async Task RunAsync(TopicId topicId, Offset from, ReadHistory history, CancellationToken stop)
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
            if (ReadHistory.Of(reply) is { } current && current != history)
            {
                reply.Data.Dispose();
                if (await history.ResumeAsync(leader, from, reply, stop) is { } resumed)
                {
                    await output.ChangeHistoryAsync(partition, current, resumed < from ? resumed : null, stop);
                    (from, history) = (resumed, current);
                }
                else
                {
                    await Task.Delay(RetryDelay, time, stop);
                }
                continue;
            }
            Offset? next = NextOffset(from, reply);
            if (next is null)
            {
                await output.CloseAsync($"Stream closed: {reply.Message}", stop);
                return;
            }
            if (reply.NeededBytes > 0)
            {
                from = await output.WriteLargeAsync(partition, from, reply.NeededBytes, () => TryFetchAgainAsync(from, reply, stop), stop);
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

    // Fetches the large batch that a reply has announced. Other records may have its offset by now.
    private async Task<FetchReply?> TryFetchAgainAsync(Offset from, FetchReply first, CancellationToken stop)
    {
        FetchReply? again = await TryFetchAsync(from, stop, first.NeededBytes);
        if (again is not null && (again.TopicId, again.LeaderEpoch) != (first.TopicId, first.LeaderEpoch))
        {
            again.Data.Dispose();
            return null;
        }
        return again;
    }

    private async Task<FetchReply?> TryFetchAsync(Offset from, CancellationToken stop, int batchBytesMax = RequestMemory.BatchBytesMax)
    {
        try
        {
            return await TransactionOutcomes.FetchAsync(
                new FetchRequest(from, maxBytes, FetchWaitMs, isolation) { BatchBytesMax = batchBytesMax },
                request => leader.Fetch(request).WaitAsync(stop)
            );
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
        var sequence = new BatchSequence(reply.Data.Bytes.Span);
        while (sequence.MoveNext(out BatchHeader header, out _))
        {
            from = Offset.Max(from, header.NextOffset);
        }
        return from;
    }
}
