using System.Text;
using StreamCoord.Groups;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>Looks up consumer groups and their lag. Thread-safe.</summary>
internal sealed class GroupReader(IGrainFactory grains, PartitionReads reads)
{
    private const string Consumers = "consumer";

    /// <summary>Lists consumer groups in ordinal order of id, omitting any deleted during the call.</summary>
    public async Task<IReadOnlyList<GroupView>> ListAsync(HttpContext context, Func<string, bool> isVisible)
    {
        IReadOnlyList<GroupListing> all = await CoordinatorWait.ListGroupsAsync(context, grains);
        GroupView?[] groups = await Task.WhenAll(all.Where(group => isVisible(group.GroupId)).Select(group => FindAsync(group.GroupId)));
        return [.. groups.OfType<GroupView>().OrderBy(group => group.GroupId, StringComparer.Ordinal)];
    }

    /// <summary>Describes a group.</summary>
    /// <exception cref="RequestException">The group does not exist.</exception>
    public async Task<GroupView> GetAsync(string groupId) =>
        await FindAsync(groupId) ?? throw new RequestException(GatewayErrors.NotFound($"Consumer group {groupId} could not be found."));

    /// <summary>
    /// Returns the lag of each partition with a committed offset, sorted by topic and partition. Omits deleted partitions.
    /// </summary>
    /// <param name="group">The group.</param>
    /// <param name="includesUncommitted">Whether to add the assigned partitions without an offset, which the REST Proxy omits.</param>
    public async Task<IReadOnlyList<ConsumerLag>> ListLagsAsync(GroupView group, bool includesUncommitted = false)
    {
        FetchOffsetsReply reply = await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(group.GroupId)).FetchOffsets(null);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        Dictionary<TopicPartition, GroupMemberView> readers = [];
        foreach (GroupMemberView member in group.Members)
        {
            foreach (TopicPartition partition in member.Assignment)
            {
                readers[partition] = member;
            }
        }
        Dictionary<TopicPartition, Offset> committed = reply
            .Offsets.Where(each => each.Offset != Offset.None)
            .ToDictionary(each => each.Partition, each => each.Offset);
        ConsumerLag?[] lags = await Task.WhenAll(
            from partition in includesUncommitted ? committed.Keys.Union(readers.Keys) : committed.Keys
            select LagOfAsync(partition, committed.GetValueOrDefault(partition, Offset.None), readers.GetValueOrDefault(partition))
        );
        return
        [
            .. lags.OfType<ConsumerLag>()
                .OrderBy(lag => lag.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(lag => lag.Partition.Partition),
        ];
    }

    private async Task<ConsumerLag?> LagOfAsync(TopicPartition partition, Offset committed, GroupMemberView? reader)
    {
        OffsetReply[] bounds = await Task.WhenAll(
            reads.FindOffsetAsync(partition, OffsetTimestamps.Earliest, CancellationToken.None),
            reads.FindOffsetAsync(partition, OffsetTimestamps.Latest, CancellationToken.None)
        );
        (OffsetReply start, OffsetReply end) = (bounds[0], bounds[1]);
        if (start.Error == ErrorCode.UnknownTopicOrPartition || end.Error == ErrorCode.UnknownTopicOrPartition)
        {
            return null;
        }
        RequestException.ThrowIfFailed(end.Error, end.Message);
        RequestException.ThrowIfFailed(start.Error, start.Message);
        return new ConsumerLag(partition, committed, end.Offset, reader) { Start = start.Offset };
    }

    public async Task<GroupView?> FindAsync(string groupId)
    {
        if (groupId.Length == 0)
        {
            return null;
        }
        IConsumerGroupGrain group = grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(groupId));
        ConsumerGroupDescription consumers = await group.DescribeConsumers();
        if (consumers.Error == ErrorCode.None)
        {
            return ViewOf(consumers);
        }
        if (consumers.Error != ErrorCode.GroupIdNotFound)
        {
            RequestException.ThrowIfFailed(consumers.Error, consumers.Message);
        }
        GroupDescription classic = await group.Describe();
        if (classic.Error != ErrorCode.GroupIdNotFound)
        {
            RequestException.ThrowIfFailed(classic.Error, classic.Message);
            return classic.ProtocolType is Consumers or "" && classic.State != GroupState.Dead ? ViewOf(classic) : null;
        }
        StreamsGroupDescription streams = await grains.GetGrain<IStreamsGroupGrain>(groupId).Describe();
        if (streams.Error == ErrorCode.GroupIdNotFound)
        {
            return null;
        }
        RequestException.ThrowIfFailed(streams.Error, streams.Message);
        return ViewOf(groupId, streams);
    }

    private static GroupView ViewOf(string groupId, StreamsGroupDescription group) =>
        new(
            groupId,
            InCapitals(group.State),
            "STREAMS",
            IsSimple: false,
            "sticky",
            [
                .. group.Members.Select(each => new GroupMemberView(
                    each.MemberId,
                    each.Member.InstanceId,
                    each.Member.ClientId,
                    [.. each.Tasks.SelectMany(task => group.Tasks.GetValueOrDefault(task, []))]
                )
                {
                    Host = each.Member.ClientHost,
                }),
            ]
        );

    private static GroupView ViewOf(GroupDescription group) =>
        new(
            group.GroupId,
            InCapitals(group.State),
            "CLASSIC",
            group.ProtocolType.Length == 0,
            group.ProtocolName,
            [
                .. group.Members.Select(member => new GroupMemberView(
                    member.MemberId,
                    member.GroupInstanceId,
                    member.ClientId,
                    ConsumerProtocol.ReadAssignment(member.Assignment.Span) ?? []
                )
                {
                    Host = member.ClientHost,
                }),
            ]
        );

    private static GroupView ViewOf(ConsumerGroupDescription group) =>
        new(
            group.GroupId,
            InCapitals(group.State),
            "CONSUMER",
            IsSimple: false,
            group.Assignor,
            [
                .. group.Members.Select(member => new GroupMemberView(
                    member.MemberId,
                    member.InstanceId,
                    member.ClientId,
                    [
                        .. member
                            .Assignment.Where(topic => group.TopicNames.ContainsKey(topic.TopicId))
                            .SelectMany(topic =>
                                topic.Partitions.Select(partition => new TopicPartition(group.TopicNames[topic.TopicId], partition))
                            ),
                    ]
                )
                {
                    Host = member.ClientHost,
                }),
            ]
        );

    private static string InCapitals(GroupState state)
    {
        var text = new StringBuilder();
        foreach (char c in state.ToString())
        {
            _ = (char.IsAsciiLetterUpper(c) && text.Length > 0 ? text.Append('_') : text).Append(char.ToUpperInvariant(c));
        }
        return text.ToString();
    }
}
