using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Mirrors;

/// <summary>
/// The source's topic <c>__znodes</c> at its present leader. Calls throw <see cref="KafkaClientException"/>. Thread-safe.
/// </summary>
internal sealed class RemoteTreeLog(KafkaCluster cluster, RemotePartition partition) : ITreeSource
{
    private const int FetchBytesMax = 256 * 1024;
    private const int FetchWaitMs = 5_000;

    /// <summary>Finds the leader, and checks that it allows fetches.</summary>
    public static async Task<RemoteTreeLog> OpenAsync(KafkaCluster cluster, CancellationToken stop)
    {
        RemoteMetadata metadata = await cluster.ReadMetadataAsync([IZNodeTreeGrain.TreeName], stop);
        var log = new RemoteTreeLog(
            cluster,
            metadata.Topics.GetValueOrDefault(IZNodeTreeGrain.TreeName)?.Partitions is [var only] ? only : throw Unreadable()
        );
        await log.FetchAsync(Offset.Zero, bytesMax: 1, stop);
        return log;
    }

    public async Task<Offset> ReadEndAsync(CancellationToken stop) =>
        (await cluster.ListOffsetsAsync([partition], OffsetTimestamps.Latest, stop))[partition.Name];

    public Task<(ReadOnlyMemory<byte> Batches, Offset End)?> FetchAsync(Offset from, CancellationToken stop) =>
        FetchAsync(from, FetchBytesMax, stop);

    private static KafkaClientException Unreadable() =>
        new(
            ErrorCode.TopicAuthorizationFailed,
            "The source does not show its znodes. It must be a StreamCoord cluster with ZNodes:TopicReadable=true, "
                + $"where the mirror's user may read the topic {IZNodeTreeGrain.TreeName}."
        );

    private async Task<(ReadOnlyMemory<byte> Batches, Offset End)?> FetchAsync(Offset from, int bytesMax, CancellationToken stop)
    {
        using RemoteFetch fetch = await cluster.FetchAsync([(partition, from)], bytesMax, FetchWaitMs, stop);
        return (
            fetch.Partitions.TryGetValue(partition.Name, out RemoteRecords records) ? records.Error : ErrorCode.ThrottlingQuotaExceeded
        ) switch
        {
            ErrorCode.None => (records.Bytes.ToArray(), records.HighWatermark),
            ErrorCode.OffsetOutOfRange => null,
            ErrorCode.TopicAuthorizationFailed => throw Unreadable(),
            var error => throw new KafkaClientException(error, KafkaClientException.Describe(error, "fetch the znodes")),
        };
    }
}
