namespace StreamCoord.Partitions;

/// <summary>
/// Reads partitions, retrying briefly during a leader change, for callers that do not follow leaders themselves. Not for appends: an
/// append without a response may have succeeded. Thread-safe.
/// </summary>
internal sealed class PartitionReads(IGrainFactory grains, TimeProvider time)
{
    /// <summary>The time that a leader failover takes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Looks up the offset for a timestamp or one of <see cref="OffsetTimestamps"/>. Errors are returned in the reply.</summary>
    public Task<OffsetReply> FindOffsetAsync(TopicPartition partition, long timestamp, CancellationToken stop) =>
        FindOffsetAsync(partition, timestamp, IsolationLevel.ReadUncommitted, stop);

    /// <summary>Considers only the records that are visible at an isolation level.</summary>
    public Task<OffsetReply> FindOffsetAsync(TopicPartition partition, long timestamp, IsolationLevel isolation, CancellationToken stop) =>
        RunAsync(() => LeaderOf(partition).FindOffset(timestamp, isolation), reply => reply.Error, stop);

    /// <summary>Returns the last stable offset or the high watermark.</summary>
    /// <exception cref="OperationRefusedException">The lookup failed.</exception>
    public async Task<Offset> RequireEndAsync(TopicPartition partition, IsolationLevel isolation, CancellationToken stop)
    {
        OffsetReply reply = await FindOffsetAsync(partition, OffsetTimestamps.Latest, isolation, stop);
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Offset;
    }

    /// <summary>Looks up an offset and throws on error.</summary>
    /// <exception cref="OperationRefusedException">The lookup failed.</exception>
    public async Task<Offset> RequireOffsetAsync(TopicPartition partition, long timestamp, CancellationToken stop)
    {
        OffsetReply reply = await FindOffsetAsync(partition, timestamp, stop);
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Offset;
    }

    /// <summary>Returns the range from the first record at or after a timestamp to the high watermark.</summary>
    /// <exception cref="OperationRefusedException">A lookup failed.</exception>
    public async Task<(Offset From, Offset End)> FindRangeAsync(TopicPartition partition, long timestamp, CancellationToken stop)
    {
        Offset end = await RequireOffsetAsync(partition, OffsetTimestamps.Latest, stop);
        Offset from = end == Offset.Zero ? end : await RequireOffsetAsync(partition, timestamp, stop);
        return (from == Offset.None ? end : Offset.Min(from, end), end);
    }

    /// <summary>Fetches records.</summary>
    public Task<FetchReply> FetchAsync(TopicPartition partition, FetchRequest request, CancellationToken stop) =>
        RunAsync(() => LeaderOf(partition).Fetch(request), reply => reply.Error, stop);

    private IPartitionGrain LeaderOf(TopicPartition partition) => grains.GetGrain<IPartitionGrain>(partition.ToString());

    private Task<T> RunAsync<T>(Func<Task<T>> read, Func<T, ErrorCode> errorOf, CancellationToken stop) =>
        new Retry(time, Patience, PauseMs: 100).IdempotentAsync(
            () => read().WaitOrAbandonAsync(stop),
            reply => errorOf(reply) is ErrorCode.NotLeaderOrFollower or ErrorCode.LeaderNotAvailable or ErrorCode.OffsetNotAvailable,
            stop: stop
        );
}
