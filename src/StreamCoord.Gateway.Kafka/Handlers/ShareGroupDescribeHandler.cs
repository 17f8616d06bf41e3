using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Describes share groups and their members. Groups of other types are reported as not found.</summary>
internal sealed class ShareGroupDescribeHandler(IGrainFactory grains) : ApiHandler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>
{
    protected override async Task<ShareGroupDescribeResponse> HandleAsync(ShareGroupDescribeRequest request, KafkaRequestContext context) =>
        new()
        {
            Groups = await Task.WhenAll(
                request.GroupIds.Distinct().Select(id => DescribeAsync(id, context.Access, request.IncludeAuthorizedOperations))
            ),
        };

    private async Task<ShareGroupDescribeResponse.DescribedGroup> DescribeAsync(string id, IAccess access, bool tellsOperations)
    {
        if (access.CheckGroup(AclOperation.Describe, id) is { } refused)
        {
            return new() { GroupId = id, ErrorCode = (short)refused };
        }
        ConsumerGroupDescription group = await grains.GetGrain<IShareGroupGrain>(id).Describe();
        if (!group.TopicNames.Values.All(topic => access.AllowsTopic(AclOperation.Describe, topic)))
        {
            return new()
            {
                GroupId = id,
                ErrorCode = (short)ErrorCode.TopicAuthorizationFailed,
                ErrorMessage = Access.Refusal(AclOperation.Describe),
            };
        }
        return new()
        {
            GroupId = id,
            ErrorCode = (short)group.Error,
            ErrorMessage = group.Message,
            GroupState = group.State.ToString(),
            GroupEpoch = group.Epoch.Value,
            AssignmentEpoch = group.TargetEpoch.Value,
            AssignorName = group.Assignor,
            Members = [.. group.Members.Select(member => Describe(member, group.TopicNames))],
            AuthorizedOperations = tellsOperations ? access.Operations(AclResourceType.Group, id) : int.MinValue,
        };
    }

    private static ShareGroupDescribeResponse.Member Describe(DescribedConsumer member, IReadOnlyDictionary<TopicId, string> names) =>
        new()
        {
            MemberId = member.MemberId,
            RackId = member.RackId,
            MemberEpoch = member.Epoch.Value,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            SubscribedTopicNames = [.. member.TopicNames],
            Assignment = new()
            {
                TopicPartitions =
                [
                    .. member.Assignment.Select(topic => new ShareGroupDescribeResponse.TopicPartitionsData
                    {
                        TopicId = topic.TopicId.Value,
                        TopicName = names[topic.TopicId],
                        Partitions = [.. topic.Partitions],
                    }),
                ],
            },
        };
}
