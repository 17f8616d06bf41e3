using System.Runtime.InteropServices;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>A partition's part of a fetch. The caller may change the bytes. Their last batch may be incomplete.</summary>
public readonly record struct RemoteRecords(ErrorCode Error, Offset Start, Offset HighWatermark, Memory<byte> Bytes);

/// <summary>The response to a fetch. A throttled one may lack partitions. Owns the records until it is disposed.</summary>
public sealed record RemoteFetch(IReadOnlyDictionary<TopicPartition, RemoteRecords> Partitions, int ThrottleMs, IDisposable Memory)
    : IDisposable
{
    private const int ThrottleMsMax = 30_000;

    /// <summary>How long to pause before the next fetch.</summary>
    public TimeSpan Throttle => TimeSpan.FromMilliseconds(Math.Clamp(ThrottleMs, 0, ThrottleMsMax));

    /// <inheritdoc/>
    public void Dispose() => Memory.Dispose();
}

/// <summary>Reads the records and offsets of another cluster, including those of open and aborted transactions.</summary>
public static class RecordReads
{
    /// <summary>Fetches from partitions that have the same leader. It fails for those whose leader epoch or topic id has changed.</summary>
    public static async Task<RemoteFetch> FetchAsync(
        this KafkaCluster cluster,
        IReadOnlyList<(RemotePartition Partition, Offset From)> wanted,
        int bytesMax,
        int waitMs,
        CancellationToken stop
    )
    {
        var request = new FetchRequest
        {
            MaxWaitMs = waitMs,
            MinBytes = 1,
            MaxBytes = bytesMax,
            Topics =
            [
                .. wanted
                    .GroupBy(each => each.Partition.Name.Topic)
                    .Select(topic => new FetchRequest.FetchTopic
                    {
                        Topic = topic.Key,
                        TopicId = topic.First().Partition.TopicId,
                        Partitions =
                        [
                            .. topic.Select(each => new FetchRequest.FetchPartition
                            {
                                Partition = each.Partition.Name.Partition,
                                CurrentLeaderEpoch = each.Partition.LeaderEpoch,
                                FetchOffset = each.From.Value,
                                PartitionMaxBytes = bytesMax,
                            }),
                        ],
                    }),
            ],
        };
        ILookup<Guid, string> names = request.Topics.ToLookup(topic => topic.TopicId, topic => topic.Topic);
        // Version 10 is the first with zstd, and version 13 names topics by id.
        (FetchResponse response, _, IDisposable memory) = await cluster.ExchangeAsync<FetchRequest, FetchResponse>(
            LeaderOf(wanted[0].Partition),
            request,
            (10, (short)(names.Contains(Guid.Empty) ? 12 : 13)),
            stop
        );
        KafkaClientException.ThrowIfFailed(response.ErrorCode, "fetch records");
        Dictionary<TopicPartition, RemoteRecords> partitions = new(wanted.Count);
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = topic.TopicId == Guid.Empty ? topic.Topic : names[topic.TopicId].FirstOrDefault("");
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                partitions[new(name, data.PartitionIndex)] = new(
                    (ErrorCode)data.ErrorCode,
                    new(data.LogStartOffset),
                    new(data.HighWatermark),
                    MemoryMarshal.AsMemory(data.Records.GetValueOrDefault())
                );
            }
        }
        return new RemoteFetch(partitions, response.ThrottleTimeMs, memory);
    }

    /// <summary>
    /// Fetches the batch at an offset below the high watermark, and what else fits into <paramref name="bytesMax"/>. The result has their
    /// bytes or an error.
    /// </summary>
    public static async Task<RemoteRecords> FetchBatchAsync(
        this KafkaCluster cluster,
        RemotePartition partition,
        Offset offset,
        CancellationToken stop,
        int bytesMax = 1
    )
    {
        FetchEffort effort = default;
        for (int empty = 0; empty <= FetchEffort.StalledAfter; empty++, effort = effort.AfterEmpty())
        {
            using RemoteFetch response = await cluster.FetchAsync([(partition, offset)], bytesMax, effort.WaitMs, stop);
            RemoteRecords records = response.Partitions.GetValueOrDefault(partition.Name);
            if (records.Error != ErrorCode.None || !records.Bytes.IsEmpty)
            {
                return records with { Bytes = records.Bytes.ToArray() };
            }
            await Task.Delay(response.Throttle, cluster.Time, stop);
        }
        throw new KafkaClientException(ErrorCode.OffsetNotAvailable, FetchEffort.StallProblem);
    }

    /// <summary>Reads an offset of each partition, or throws. The timestamp is one of <see cref="Partitions.OffsetTimestamps"/>.</summary>
    public static async Task<Dictionary<TopicPartition, Offset>> ListOffsetsAsync(
        this KafkaCluster cluster,
        IReadOnlyCollection<RemotePartition> partitions,
        long timestamp,
        CancellationToken stop
    )
    {
        Dictionary<TopicPartition, Offset> offsets = [];
        foreach (var topic in (await Task.WhenAll(partitions.GroupBy(LeaderOf).Select(AskAsync))).SelectMany(response => response.Topics))
        {
            foreach (ListOffsetsResponse.ListOffsetsPartitionResponse partition in topic.Partitions)
            {
                KafkaClientException.ThrowIfFailed(partition.ErrorCode, $"read the offsets of {topic.Name}/{partition.PartitionIndex}");
                offsets[new(topic.Name, partition.PartitionIndex)] = new(partition.Offset);
            }
        }
        return partitions.FirstOrDefault(partition => offsets.GetValueOrDefault(partition.Name, Offset.None) < Offset.Zero) is { } missing
            ? throw new KafkaClientException(ErrorCode.OffsetNotAvailable, $"The source reported no offset for {missing.Name}. Retry.")
            : offsets;

        Task<ListOffsetsResponse> AskAsync(IGrouping<string, RemotePartition> led)
        {
            IEnumerable<ListOffsetsRequest.ListOffsetsTopic> topics = led.GroupBy(each => each.Name.Topic)
                .Select(topic => new ListOffsetsRequest.ListOffsetsTopic
                {
                    Name = topic.Key,
                    Partitions =
                    [
                        .. topic.Select(each => new ListOffsetsRequest.ListOffsetsPartition
                        {
                            PartitionIndex = each.Name.Partition,
                            Timestamp = timestamp,
                        }),
                    ],
                });
            return cluster.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(
                led.Key,
                new() { ReplicaId = -1, Topics = [.. topics] },
                (1, 7),
                stop
            );
        }
    }

    /// <summary>
    /// Returns where a partition's log has the end of a leader epoch (KIP-320). Null if the broker does not know that epoch, or does not
    /// let clients ask.
    /// </summary>
    public static async Task<Offset?> FindEpochEndAsync(
        this KafkaCluster cluster,
        RemotePartition partition,
        LeaderEpoch epoch,
        CancellationToken stop
    )
    {
        var wanted = new OffsetForLeaderEpochRequest.OffsetForLeaderPartition
        {
            Partition = partition.Name.Partition,
            CurrentLeaderEpoch = partition.LeaderEpoch,
            LeaderEpoch = epoch.Value,
        };
        try
        {
            OffsetForLeaderEpochResponse response = await cluster.AskAsync<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
                LeaderOf(partition),
                new() { ReplicaId = -1, Topics = [new() { Topic = partition.Name.Topic, Partitions = [wanted] }] },
                (2, 4),
                stop
            );
            var found = response.Topics.SelectMany(topic => topic.Partitions).FirstOrDefault();
            KafkaClientException.ThrowIfFailed(found?.ErrorCode ?? 0, $"find the end of leader epoch {epoch.Value} of {partition.Name}");
            return found is { EndOffset: >= 0 } && found.LeaderEpoch == epoch.Value ? new Offset(found.EndOffset) : null;
        }
        catch (KafkaClientException refusal) when (refusal.IsUnsupported || refusal.Error == ErrorCode.ClusterAuthorizationFailed)
        {
            return null;
        }
    }

    private static string LeaderOf(RemotePartition partition) =>
        partition.Leader
        ?? throw new KafkaClientException(
            ErrorCode.LeaderNotAvailable,
            $"{partition.Name} has no leader at the source. Check its brokers."
        );
}
