using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using Answer = StreamCoord.Protocol.Kafka.Messages.StreamsGroupDescribeResponse;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Describes streams groups with their topologies and tasks. Groups of other types are reported as not found.</summary>
internal sealed class StreamsGroupDescribeHandler(IGrainFactory grains) : ApiHandler<StreamsGroupDescribeRequest, Answer>
{
    /// <inheritdoc/>
    protected override async Task<Answer> HandleAsync(StreamsGroupDescribeRequest request, KafkaRequestContext context) =>
        new()
        {
            Groups = await Task.WhenAll(
                request.GroupIds.Distinct().Select(groupId => DescribeAsync(groupId, context.Access, request.IncludeAuthorizedOperations))
            ),
        };

    private async Task<Answer.DescribedGroup> DescribeAsync(string groupId, IAccess access, bool includesOperations)
    {
        if (access.CheckGroup(AclOperation.Describe, groupId) is { } refused)
        {
            return Refuse(
                groupId,
                refused,
                refused == ErrorCode.InvalidGroupId ? "The group id must not be empty." : Access.Refusal(AclOperation.Describe)
            );
        }
        StreamsGroupDescription group = await grains.GetGrain<IStreamsGroupGrain>(groupId).Describe();
        if (group.Error != ErrorCode.None)
        {
            return Refuse(groupId, group.Error, group.Message);
        }
        if (!group.Topology.Topics.All(topic => access.AllowsTopic(AclOperation.Describe, topic)))
        {
            return Refuse(groupId, ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Describe));
        }
        return new Answer.DescribedGroup
        {
            GroupId = groupId,
            GroupState = group.State.ToString(),
            GroupEpoch = group.Epoch.Value,
            AssignmentEpoch = group.TargetEpoch.Value,
            Topology = new() { Epoch = group.Topology.Epoch, Subtopologies = [.. group.Topology.Subtopologies.Select(Describe)] },
            Members = [.. group.Members.Select(Describe)],
            AuthorizedOperations = includesOperations ? access.Operations(AclResourceType.Group, groupId) : int.MinValue,
        };
    }

    private static Answer.DescribedGroup Refuse(string groupId, ErrorCode error, string? message) =>
        new()
        {
            GroupId = groupId,
            ErrorCode = (short)error,
            ErrorMessage = message,
        };

    private static Answer.Subtopology Describe(Subtopology part) =>
        new()
        {
            SubtopologyId = part.Id,
            SourceTopics = part.Sources,
            RepartitionSinkTopics = part.Sinks,
            StateChangelogTopics = [.. part.Changelogs.Select(Describe)],
            RepartitionSourceTopics = [.. part.Repartitions.Select(Describe)],
        };

    private static Answer.TopicInfo Describe(StreamsTopic topic) =>
        new()
        {
            Name = topic.Name,
            Partitions = topic.Partitions,
            ReplicationFactor = topic.ReplicationFactor,
            TopicConfigs = Describe(topic.Configs),
        };

    private static Answer.KeyValue[] Describe(IEnumerable<KeyValuePair<string, string>> pairs) =>
        [.. pairs.Select(pair => new Answer.KeyValue { Key = pair.Key, Value = pair.Value })];

    private static Answer.Member Describe(DescribedStreamsMember each) =>
        new()
        {
            MemberId = each.MemberId,
            MemberEpoch = each.Epoch.Value,
            InstanceId = each.Member.InstanceId,
            RackId = each.Member.RackId,
            ClientId = each.Member.ClientId,
            ClientHost = each.Member.ClientHost,
            TopologyEpoch = each.Member.TopologyEpoch,
            ProcessId = each.Member.ProcessId,
            UserEndpoint = each.Member.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
            ClientTags = Describe(each.Member.Tags),
            Assignment = Describe(each.Tasks),
            TargetAssignment = Describe(each.Target),
        };

    private static Answer.AssignmentData Describe(IReadOnlyList<StreamsTask> tasks)
    {
        return new() { ActiveTasks = InRole(isStandby: false), StandbyTasks = InRole(isStandby: true) };

        Answer.TaskIds[] InRole(bool isStandby) =>
            [
                .. from task in tasks
                where task.IsStandby == isStandby
                group task.Partition by task.Subtopology into part
                select new Answer.TaskIds { SubtopologyId = part.Key, Partitions = [.. part] },
            ];
    }
}
