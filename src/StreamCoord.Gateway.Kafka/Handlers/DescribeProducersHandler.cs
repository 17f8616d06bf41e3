using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.DescribeProducersResponse.PartitionResponse;
using Producer = StreamCoord.Protocol.Kafka.Messages.DescribeProducersResponse.ProducerState;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns each local replica's idempotent producers and the start offsets of their open transactions.</summary>
internal sealed class DescribeProducersHandler(IGrainFactory grains, PartitionLeaders leaders, ILocalReplicas replicas)
    : ApiHandler<DescribeProducersRequest, DescribeProducersResponse>
{
    /// <inheritdoc/>
    protected override async Task<DescribeProducersResponse> HandleAsync(DescribeProducersRequest request, KafkaRequestContext context) =>
        new()
        {
            Topics = await Task.WhenAll(
                request.Topics.Select(async topic => new DescribeProducersResponse.TopicResponse
                {
                    Name = topic.Name,
                    Partitions = await Task.WhenAll(
                        topic.PartitionIndexes.Select(partition =>
                            context.Access.AllowsTopic(AclOperation.Read, topic.Name)
                                ? DescribeAsync(topic.Name, partition)
                                : Task.FromResult(Refuse(partition, ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Read)))
                        )
                    ),
                })
            ),
        };

    private static PartitionAnswer Refuse(int partition, ErrorCode error, string? message) =>
        new()
        {
            PartitionIndex = partition,
            ErrorCode = (short)error,
            ErrorMessage = message,
        };

    private async Task<ProducersReply> ReadAsync(TopicPartition partition) =>
        await leaders.EnsureLedAsync(partition) switch
        {
            ErrorCode.None => await grains.GetGrain<IPartitionGrain>(partition.ToString()).DescribeProducers(),
            ErrorCode.NotLeaderOrFollower => await ReadFollowerAsync(partition),
            var error => new(error, null, []),
        };

    // Not forwarded to the leader, because a transaction can hang on one replica only.
    private async Task<ProducersReply> ReadFollowerAsync(TopicPartition partition)
    {
        try
        {
            return
                (await TopicLookup.FindAsync(grains, partition.Topic)).Topic is { } topic
                && await replicas.ReadProducersAsync(topic.TopicId, partition.Partition) is { } producers
                ? new(ErrorCode.None, null, producers)
                : new(ErrorCode.NotLeaderOrFollower, null, []);
        }
        catch (IOException)
        {
            return new(ErrorCode.KafkaStorageError, $"This broker cannot read its replica of {partition}. Check its disk.", []);
        }
    }

    private async Task<PartitionAnswer> DescribeAsync(string topic, int partition)
    {
        ProducersReply reply = await ReadAsync(new TopicPartition(topic, partition));
        return new PartitionAnswer
        {
            PartitionIndex = partition,
            ErrorCode = (short)reply.Error,
            ErrorMessage = reply.Message,
            ActiveProducers =
            [
                .. reply.Producers.Select(producer => new Producer
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.Epoch,
                    LastSequence = producer.LastSequence,
                    LastTimestamp = producer.LastTimestampMs,
                    CoordinatorEpoch = producer.CoordinatorEpoch,
                    CurrentTxnStartOffset = producer.OpenTransactionFrom.Value,
                }),
            ],
        };
    }
}
