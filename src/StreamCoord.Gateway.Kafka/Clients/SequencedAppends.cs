using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>
/// Tracks a connection's appends per partition. After a retriable error, an idempotent producer's later in-flight batches are out of
/// sequence. They are given the same retriable error, so the producer resends all of them in order.
/// </summary>
/// <remarks>
/// On an out-of-order error, librdkafka would bump its epoch and resend the pending batches of all partitions, duplicating those already
/// written but unacknowledged. Thread-safe; pass a partition's appends in request order. Retains in-flight appends, and each partition's
/// latest append if it was refused. After a final refusal, Java's producer renumbers its batches in flight, and can send a new one first.
/// </remarks>
internal sealed class SequencedAppends
{
    /// <summary>
    /// The maximum in-flight requests of an idempotent producer per partition. A sequence gap that lasts longer is reported.
    /// </summary>
    private const int InFlightMax = 5;

    private const int PartitionsMax = 10_000;

    private readonly Lock _lock = new();

    // The latest append per partition; cleared when it reaches PartitionsMax entries. Guarded by _lock.
    private readonly Dictionary<TopicPartition, (Task<Outcome>? Outcome, SequenceMark Mark)> _newest = [];

    /// <summary>Whether a batch is behind one of its producer that is in flight or was refused.</summary>
    public bool FollowsUnconfirmed(TopicPartition partition, SequenceMark mark)
    {
        lock (_lock)
        {
            return _newest.TryGetValue(partition, out var newest) && mark.IsAfter(newest.Mark);
        }
    }

    /// <summary>Tracks a partition's next append and returns the reply for the producer.</summary>
    public async Task<AppendReply> FollowAsync(TopicPartition partition, Task<AppendReply> append, SequenceMark mark = default)
    {
        Task<Outcome> following;
        lock (_lock)
        {
            if (_newest.Count == PartitionsMax)
            {
                _newest.Clear();
            }
            following = FollowAsync(_newest.GetValueOrDefault(partition).Outcome, append);
            _newest[partition] = (following, mark);
        }
        Outcome outcome = await following;
        lock (_lock)
        {
            if (outcome.Reply.Error == ErrorCode.None && _newest.GetValueOrDefault(partition).Outcome == following)
            {
                _newest.Remove(partition);
            }
        }
        return outcome.Reply;
    }

    private static async Task<Outcome> FollowAsync(Task<Outcome>? before, Task<AppendReply> append)
    {
        AppendReply reply = await append;
        if (reply.Error != ErrorCode.OutOfOrderSequenceNumber || before is null)
        {
            return new Outcome(reply, IsRetried(reply.Error) ? 1 : 0);
        }
        Outcome earlier = await before;
        return earlier.RefusedCount is > 0 and < InFlightMax
            ? earlier with
            {
                RefusedCount = earlier.RefusedCount + 1,
            }
            : new Outcome(reply, 0);
    }

    // Kafka's producers take an unknown partition for stale metadata.
    private static bool IsRetried(ErrorCode error) => error.IsRetriable() || error == ErrorCode.UnknownTopicOrPartition;

    /// <param name="Reply">The reply for the producer.</param>
    /// <param name="RefusedCount">
    /// The number of consecutive appends, including this one, that got the same retriable error; otherwise 0.
    /// </param>
    private sealed record Outcome(AppendReply Reply, int RefusedCount);
}
