using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using PartitionAnswer = StreamCoord.Protocol.Kafka.Messages.ListOffsetsResponse.ListOffsetsPartitionResponse;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Looks up offsets by timestamp, and the earliest and latest offsets of partitions.</summary>
internal sealed class ListOffsetsHandler(IGrainFactory grains, PartitionLeaders leaders)
    : ApiHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    /// <inheritdoc/>
    protected override async Task<ListOffsetsResponse> HandleAsync(ListOffsetsRequest request, KafkaRequestContext context) =>
        new()
        {
            Topics = await Task.WhenAll(
                request.Topics.Select(async topic => new ListOffsetsResponse.ListOffsetsTopicResponse
                {
                    Name = topic.Name,
                    Partitions = await Task.WhenAll(
                        topic.Partitions.Select(partition =>
                            context.Access.AllowsTopic(AclOperation.Describe, topic.Name)
                                ? FindAsync(topic.Name, partition, (IsolationLevel)request.IsolationLevel)
                                : Task.FromResult(Refuse(partition))
                        )
                    ),
                })
            ),
        };

    private static PartitionAnswer Refuse(ListOffsetsRequest.ListOffsetsPartition wanted) =>
        new() { PartitionIndex = wanted.PartitionIndex, ErrorCode = (short)ErrorCode.TopicAuthorizationFailed };

    private async Task<PartitionAnswer> FindAsync(string topic, ListOffsetsRequest.ListOffsetsPartition wanted, IsolationLevel isolation)
    {
        var partition = new TopicPartition(topic, wanted.PartitionIndex);
        if (await leaders.CheckAsync(partition, wanted.CurrentLeaderEpoch) is var unserved and not ErrorCode.None)
        {
            return new PartitionAnswer { PartitionIndex = wanted.PartitionIndex, ErrorCode = (short)unserved };
        }
        OffsetReply reply = await grains.GetGrain<IPartitionGrain>(partition.ToString()).FindOffset(wanted.Timestamp, isolation);
        return new PartitionAnswer
        {
            PartitionIndex = wanted.PartitionIndex,
            ErrorCode = (short)reply.Error,
            Timestamp = reply.TimestampMs,
            Offset = reply.Offset.Value,
            LeaderEpoch = reply.LeaderEpoch.Value,
        };
    }
}
