using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>Builds the v3 models of one group, its members and its lag.</summary>
internal sealed class GroupModels(V3Links links, GroupView group)
{
    // Group and member ids can contain any character, so paths escape them.
    private readonly string _path = $"/consumer-groups/{Uri.EscapeDataString(group.GroupId)}";
    private readonly string _name = $"/consumer-group={group.GroupId}";

    public KafkaConsumerGroup Group(NodeId coordinator)
    {
        var model = new KafkaConsumerGroup(
            group.GroupId,
            group.IsSimple,
            group.Assignor,
            group.State,
            group.Type,
            IsMixedConsumerGroup: false,
            links.To($"/brokers/{coordinator}"),
            links.To($"{_path}/consumers"),
            links.To($"{_path}/lag-summary")
        );
        return links.Resource("KafkaConsumerGroup", _path, _name, model);
    }

    public V3List<KafkaConsumer> Consumers() => links.List("KafkaConsumerList", $"{_path}/consumers", group.Members.Select(Consumer));

    public KafkaConsumer Consumer(GroupMemberView member) =>
        links.Resource(
            "KafkaConsumer",
            PathOf(member),
            $"{_name}/consumer={member.MemberId}",
            new KafkaConsumer(group.GroupId, member.MemberId, member.InstanceId, member.ClientId, links.To($"{PathOf(member)}/assignments"))
        );

    public V3List<KafkaConsumerAssignment> Assignments(GroupMemberView member) =>
        links.List(
            "KafkaConsumerAssignmentList",
            $"{PathOf(member)}/assignments",
            member.Assignment.Select(partition => Assignment(member, partition))
        );

    public KafkaConsumerAssignment Assignment(GroupMemberView member, TopicPartition partition) =>
        links.Resource(
            "KafkaConsumerAssignment",
            $"{PathOf(member)}/assignments/{Place(partition)}",
            $"{_name}/consumer={member.MemberId}/assignment={partition.Topic}/partition={partition.Partition}",
            new KafkaConsumerAssignment(
                group.GroupId,
                member.MemberId,
                partition.Topic,
                partition.Partition,
                links.To($"/topics/{Place(partition)}"),
                links.To($"{_path}/lags/{Place(partition)}")
            )
        );

    public V3List<KafkaConsumerLag> Lags(IReadOnlyList<ConsumerLag> lags) =>
        links.List("KafkaConsumerLagList", $"{_path}/lags", lags.Select(Lag));

    public KafkaConsumerLag Lag(ConsumerLag lag) =>
        links.Resource(
            "KafkaConsumerLag",
            $"{_path}/lags/{Place(lag.Partition)}",
            $"{_name}/lag={lag.Partition.Topic}/partition={lag.Partition.Partition}",
            new KafkaConsumerLag(
                group.GroupId,
                lag.Partition.Topic,
                lag.Partition.Partition,
                lag.Reader?.MemberId ?? "",
                lag.Reader?.InstanceId,
                lag.Reader?.ClientId ?? "",
                lag.Committed.Value,
                lag.End.Value,
                lag.RecordCount
            )
        );

    public KafkaConsumerGroupLagSummary LagSummary(IReadOnlyList<ConsumerLag> lags)
    {
        ConsumerLag most = lags.MaxBy(lag => lag.RecordCount)!;
        var model = new KafkaConsumerGroupLagSummary(
            group.GroupId,
            most.Reader?.MemberId ?? "",
            most.Reader?.InstanceId,
            most.Reader?.ClientId ?? "",
            most.Partition.Topic,
            most.Partition.Partition,
            most.RecordCount,
            lags.Sum(lag => lag.RecordCount),
            links.To(PathOf(most.Reader)),
            links.To($"/topics/{Place(most.Partition)}")
        );
        return links.Resource("KafkaConsumerGroupLagSummary", $"{_path}/lag-summary", $"{_name}/lag-summary", model);
    }

    private static string Place(TopicPartition partition) => $"{partition.Topic}/partitions/{partition.Partition}";

    private string PathOf(GroupMemberView? member) => $"{_path}/consumers/{Uri.EscapeDataString(member?.MemberId ?? "")}";
}
