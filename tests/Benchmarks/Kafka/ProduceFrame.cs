using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>A produce request that is serialized once and sent many times. Immutable.</summary>
internal sealed class ProduceFrame
{
    public const short Version = 7;

    private const int RecordOverheadBytes = 12;

    /// <summary>Sends the same batch to each partition; by default, to partition 0.</summary>
    public ProduceFrame(string topic, ReadOnlyMemory<byte> batch, int[]? partitions = null, short acks = -1)
    {
        partitions ??= [0];
        var topicData = new ProduceRequest.TopicProduceData
        {
            Name = topic,
            PartitionData = [.. partitions.Select(index => new ProduceRequest.PartitionProduceData { Index = index, Records = batch })],
        };
        Bytes = KafkaLink.Frame(
            new ProduceRequest
            {
                Acks = acks,
                TimeoutMs = 30_000,
                TopicData = [topicData],
            },
            Version
        );
        PayloadBytes = (long)batch.Length * partitions.Length;
    }

    public byte[] Bytes { get; }

    /// <summary>The total size of the batches.</summary>
    public long PayloadBytes { get; }

    /// <summary>Builds an uncompressed batch of as many records as fit, and at least one.</summary>
    public static byte[] Batch(int sizeBytesMax = 0, int valueBytes = 100, long producerId = -1)
    {
        using var builder = new RecordBatchBuilder();
        if (producerId >= 0)
        {
            (builder.ProducerId, builder.ProducerEpoch, builder.BaseSequence) = (producerId, 0, 0);
        }
        byte[] value = new byte[valueBytes];
        new Random(1).NextBytes(value);
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        do
        {
            builder.Append(nowMs, NullableBytes.Null, value);
        } while (builder.SizeBytes + valueBytes + RecordOverheadBytes <= sizeBytesMax);
        using RecordData batch = builder.Build();
        return batch.Bytes.ToArray();
    }
}
