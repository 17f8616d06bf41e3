using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Reads partitions, retrying briefly during a leader change, because an HTTP client cannot find the new leader itself. Not for appends: an
/// append without a response may have succeeded. Thread-safe.
/// </summary>
internal sealed class PartitionReads(IGrainFactory grains, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The time that a leader failover takes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Looks up the offset for a timestamp or one of <see cref="OffsetTimestamps"/>. Errors are returned in the reply.</summary>
    public Task<OffsetReply> FindOffsetAsync(TopicPartition partition, long timestamp, CancellationToken stop) =>
        RunAsync(() => TopicLookup.Leader(grains, partition.Topic, partition.Partition).FindOffset(timestamp), reply => reply.Error, stop);

    /// <summary>Looks up an offset and throws on error.</summary>
    /// <exception cref="RequestException">The lookup failed.</exception>
    public async Task<Offset> RequireOffsetAsync(TopicPartition partition, long timestamp, CancellationToken stop)
    {
        OffsetReply reply = await FindOffsetAsync(partition, timestamp, stop);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Offset;
    }

    /// <summary>Fetches records.</summary>
    public Task<FetchReply> FetchAsync(TopicPartition partition, FetchRequest request, CancellationToken stop) =>
        RunAsync(() => TopicLookup.Leader(grains, partition.Topic, partition.Partition).Fetch(request), reply => reply.Error, stop);

    private async Task<T> RunAsync<T>(Func<Task<T>> read, Func<T, ErrorCode> errorOf, CancellationToken stop)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            bool mayRetry = time.GetElapsedTime(start) < Patience;
            try
            {
                T reply = await read().WaitAsync(stop);
                if (
                    !mayRetry
                    || errorOf(reply) is not (ErrorCode.NotLeaderOrFollower or ErrorCode.LeaderNotAvailable or ErrorCode.OffsetNotAvailable)
                )
                {
                    return reply;
                }
            }
            catch (Exception failure) when (mayRetry && failure is OrleansException)
            {
                // Retry; another silo takes over shortly.
            }
            await Task.Delay(RetryDelay, time, stop);
        }
    }
}
