using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Handles joins, heartbeats and leaves of share groups.</summary>
internal sealed class ShareGroupHeartbeatHandler(IGrainFactory grains) : ApiHandler<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>
{
    protected override async Task<ShareGroupHeartbeatResponse> HandleAsync(ShareGroupHeartbeatRequest request, KafkaRequestContext context)
    {
        ConsumerHeartbeatReply reply = Refuse(request, context.Access)
            ?? await grains
                .GetGrain<IShareGroupGrain>(request.GroupId)
                .Heartbeat(
                    new()
                    {
                        MemberId = request.MemberId,
                        Epoch = new GroupEpoch(request.MemberEpoch),
                        RackId = request.RackId,
                        TopicNames = request.SubscribedTopicNames,
                        ClientId = context.ClientId ?? "",
                        ClientHost = $"/{context.ClientHost}",
                    }
                );
        return new()
        {
            ErrorCode = (short)reply.Error,
            ErrorMessage = reply.Message,
            MemberId = reply.MemberId,
            MemberEpoch = reply.Epoch.Value,
            HeartbeatIntervalMs = reply.HeartbeatIntervalMs,
            Assignment = reply.Assignment is null ? null : new() { TopicPartitions = [.. reply.Assignment.Select(Translate)] },
        };
    }

    private static ConsumerHeartbeatReply? Refuse(ShareGroupHeartbeatRequest request, IAccess access) =>
        ShareIds.Check(request.GroupId) is { } problem ? ConsumerHeartbeatReply.Refused(ErrorCode.InvalidRequest, problem)
        : !access.AllowsGroup(AclOperation.Read, request.GroupId)
            ? ConsumerHeartbeatReply.Refused(ErrorCode.GroupAuthorizationFailed, Access.Refusal(AclOperation.Read))
        : (request.SubscribedTopicNames ?? []).All(topic => access.AllowsTopic(AclOperation.Describe, topic)) ? null
        : ConsumerHeartbeatReply.Refused(ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Describe));

    private static ShareGroupHeartbeatResponse.TopicPartitionsData Translate(TopicPartitions topic) =>
        new() { TopicId = topic.TopicId.Value, Partitions = [.. topic.Partitions] };
}
