using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>A group of Kafka 4's consumer protocol.</summary>
internal sealed class ConsumerGroup(Cluster cluster) : AssignedGroup(cluster, "consumers")
{
    protected override async Task<(ErrorCode Error, int Epoch, int[]? Assigned)> SendAsync(
        string memberId,
        int epoch,
        IReadOnlyList<int> owned
    )
    {
        var request = new ConsumerGroupHeartbeatRequest
        {
            GroupId = Name,
            MemberId = memberId,
            MemberEpoch = epoch,
            RebalanceTimeoutMs = 60_000,
            SubscribedTopicNames = [Name],
            TopicPartitions = owned is [] ? [] : [new() { TopicId = TopicId, Partitions = owned }],
        };
        (ConsumerGroupHeartbeatResponse response, ErrorCode error) = await Client.AskAsync<ConsumerGroupHeartbeatResponse>(
            Route.Group(Name),
            request,
            1,
            each => each.ErrorCode,
            Expelled
        );
        return (error, response.MemberEpoch, response.Assignment?.TopicPartitions.SelectMany(each => each.Partitions).ToArray());
    }
}
