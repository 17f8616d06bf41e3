using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Deletes the progress of a share group without members in whole topics.</summary>
internal sealed class DeleteShareGroupOffsetsHandler(IGrainFactory grains, TopicIdLookup topicIds)
    : ApiHandler<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>
{
    protected override async Task<DeleteShareGroupOffsetsResponse> HandleAsync(
        DeleteShareGroupOffsetsRequest request,
        KafkaRequestContext context
    )
    {
        if (context.Access.CheckGroup(AclOperation.Delete, request.GroupId) is { } refused)
        {
            return new() { ErrorCode = (short)refused };
        }
        if (request.Topics.Count == 0)
        {
            return await CheckGroupAsync(request.GroupId);
        }
        List<DeleteShareGroupOffsetsResponse.DeleteShareGroupOffsetsResponseTopic> answers = [];
        foreach (string topic in request.Topics.Select(topic => topic.TopicName).Distinct())
        {
            GroupReply reply = context.Access.AllowsTopic(AclOperation.Read, topic)
                ? await grains.GetGrain<IShareGroupGrain>(request.GroupId).Forget(topic)
                : new(ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Read));
            if (reply.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed))
            {
                return new() { ErrorCode = (short)reply.Error, ErrorMessage = reply.Message };
            }
            answers.Add(
                new()
                {
                    TopicName = topic,
                    TopicId = reply.Error == ErrorCode.None ? topicIds.FindId(topic) ?? Guid.Empty : Guid.Empty,
                    ErrorCode = (short)reply.Error,
                    ErrorMessage = reply.Message,
                }
            );
        }
        return new() { Responses = answers };
    }

    private async Task<DeleteShareGroupOffsetsResponse> CheckGroupAsync(string groupId)
    {
        ConsumerGroupDescription group = await grains.GetGrain<IShareGroupGrain>(groupId).Describe();
        return group.Members.Count > 0
            ? new() { ErrorCode = (short)ErrorCode.NonEmptyGroup, ErrorMessage = $"Group '{groupId}' has members. Stop them first." }
            : new() { ErrorCode = (short)group.Error, ErrorMessage = group.Message };
    }
}
