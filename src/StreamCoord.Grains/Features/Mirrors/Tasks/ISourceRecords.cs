using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <summary>The requests with which a <see cref="BrokerFetcher"/> reads a mirror's source.</summary>
internal interface ISourceRecords
{
    Task<RemoteFetch> FetchAsync(
        IReadOnlyList<(RemotePartition Partition, Offset From)> wanted,
        int bytesMax,
        int waitMs,
        CancellationToken stop
    );

    Task<Dictionary<TopicPartition, Offset>> ListStartOffsetsAsync(IReadOnlyCollection<RemotePartition> partitions, CancellationToken stop);
}

/// <summary>Reads the source over Kafka's protocol.</summary>
internal sealed class KafkaSourceRecords(KafkaCluster source) : ISourceRecords
{
    public Task<RemoteFetch> FetchAsync(
        IReadOnlyList<(RemotePartition Partition, Offset From)> wanted,
        int bytesMax,
        int waitMs,
        CancellationToken stop
    ) => source.FetchAsync(wanted, bytesMax, waitMs, stop);

    public Task<Dictionary<TopicPartition, Offset>> ListStartOffsetsAsync(
        IReadOnlyCollection<RemotePartition> partitions,
        CancellationToken stop
    ) => source.ListOffsetsAsync(partitions, OffsetTimestamps.Earliest, stop);
}
