using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Simulator.Kafka;

/// <summary>A producer's id and epoch, with its sequence numbers.</summary>
internal sealed class ProducerSession(string? transactionalId, long id, short epoch)
{
    private readonly Dictionary<Route.Leader, int> _sequences = [];

    public long Id => id;

    public short Epoch => epoch;

    /// <summary>Builds the next batch, with one record. Its key is the last digit of its value, if that is not negative.</summary>
    public ProduceRequest Next(World world, Route.Leader partition, long value, Guid topicId = default)
    {
        using var builder = new RecordBatchBuilder
        {
            ProducerId = id,
            ProducerEpoch = epoch,
            BaseSequence = _sequences.GetValueOrDefault(partition),
            IsTransactional = transactionalId is not null,
        };
        _sequences[partition] = builder.BaseSequence + 1;
        byte[]? key = value < 0 ? null : [(byte)(value % 10)];
        builder.Append(SimulatedProcess.Origin.ToUnixTimeMilliseconds() + (long)world.NowMs, key, BitConverter.GetBytes(value));
        using RecordData batch = builder.Build();
        return new ProduceRequest
        {
            TransactionalId = transactionalId,
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData =
            [
                new()
                {
                    Name = partition.Topic,
                    TopicId = topicId,
                    PartitionData = [new() { Index = partition.Partition, Records = batch.Bytes.ToArray() }],
                },
            ],
        };
    }
}
