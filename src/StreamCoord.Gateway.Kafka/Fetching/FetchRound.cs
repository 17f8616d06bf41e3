using StreamCoord.Partitions;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.FetchResponse.PartitionData;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>The result of one pass over a fetch's partitions. Owns the data until it is disposed. Not thread-safe.</summary>
/// <param name="bytesMax">The response size limit. The first batch may exceed it (KIP-74).</param>
/// <param name="isolation">The isolation level.</param>
internal sealed class FetchRound(int bytesMax, IsolationLevel isolation) : IDisposable
{
    /// <summary>The partition responses, in plan order.</summary>
    public List<(FetchTarget Target, PartitionAnswer Answer)> Answers { get; } = [];

    /// <summary>The isolation level.</summary>
    public IsolationLevel Isolation => isolation;

    /// <summary>The readable end offset of each partition during this pass.</summary>
    public List<(TopicPartition Partition, Offset End)> Ends { get; } = [];

    /// <summary>The downloads from the tier that partitions are waiting for; null if there are none.</summary>
    public List<Task>? Downloads { get; set; }

    /// <summary>The memory that the responses reference.</summary>
    public List<IDisposable> Owned { get; } = [];

    /// <summary>The record bytes read.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The bytes charged to the silo's request memory.</summary>
    public long CountedBytes { get; private set; }

    /// <summary>Whether to respond immediately, because a partition has an error or a preferred read replica.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>The byte limit for the next partition; 0 if the response is full.</summary>
    public int Allow(int partitionBytesMax) =>
        SizeBytes == 0
            ? Math.Max(1, Math.Min(partitionBytesMax, bytesMax))
            : (int)Math.Min(partitionBytesMax, Math.Max(0, bytesMax - SizeBytes));

    /// <summary>Adds a memory reservation that is released with the round.</summary>
    public void Count(IDisposable share, long sizeBytes)
    {
        Owned.Add(share);
        CountedBytes += sizeBytes;
    }

    /// <summary>Adds a partition's result.</summary>
    public void Take(FetchTarget target, FetchReply reply)
    {
        // A follower will soon catch up to the requested offset, so the fetch can wait.
        bool isReadable =
            reply.Error == ErrorCode.None || (reply.Error == ErrorCode.OffsetNotAvailable && reply.HighWatermark != Offset.None);
        IsUrgent |= !isReadable;
        SizeBytes += reply.Data.Bytes.Length;
        Owned.Add(reply.Data);
        if (isReadable)
        {
            Ends.Add((target.Partition, isolation == IsolationLevel.ReadCommitted ? reply.LastStableOffset : reply.HighWatermark));
        }
        Answers.Add(
            (
                target,
                new PartitionAnswer
                {
                    PartitionIndex = target.Wanted.Partition,
                    ErrorCode = (short)reply.Error,
                    HighWatermark = reply.HighWatermark.Value,
                    LastStableOffset = reply.LastStableOffset.Value,
                    LogStartOffset = reply.LogStartOffset.Value,
                    AbortedTransactions =
                        isolation == IsolationLevel.ReadUncommitted
                            ? null
                            :
                            [
                                .. reply.Aborted.Select(aborted => new Protocol.Kafka.Messages.FetchResponse.AbortedTransaction
                                {
                                    ProducerId = aborted.ProducerId,
                                    FirstOffset = aborted.FirstOffset.Value,
                                }),
                            ],
                    Records = reply.Data.Bytes,
                }
            )
        );
    }

    /// <summary>Redirects the client to another replica, without returning records.</summary>
    /// <param name="target">The partition.</param>
    /// <param name="node">The preferred read replica.</param>
    /// <param name="range">The partition's offsets.</param>
    public void Refer(FetchTarget target, NodeId node, PartitionRange range)
    {
        IsUrgent = true;
        Answers.Add(
            (
                target,
                new PartitionAnswer
                {
                    PartitionIndex = target.Wanted.Partition,
                    HighWatermark = range.HighWatermark.Value,
                    LastStableOffset = range.LastStable.Value,
                    LogStartOffset = range.LogStart.Value,
                    PreferredReadReplica = node.Value,
                    Records = ReadOnlyMemory<byte>.Empty,
                }
            )
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (IDisposable one in Owned)
        {
            one.Dispose();
        }
    }
}
