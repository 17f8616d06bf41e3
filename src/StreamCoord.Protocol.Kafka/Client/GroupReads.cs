using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>
/// A group of another cluster. Its offsets have no leader epochs, because those mean nothing here. Brokers before Kafka 2.6 list no group
/// as active.
/// </summary>
public sealed record RemoteGroup(string Id, bool IsShare, bool IsActive, IReadOnlyList<OffsetToCommit> Offsets);

/// <summary>Reads the consumer groups and share groups of another cluster.</summary>
public static class GroupReads
{
    /// <summary>Reads the groups that one broker coordinates, as far as the user may describe them.</summary>
    public static async Task<List<RemoteGroup>> ReadGroupsAsync(this KafkaCluster cluster, string broker, CancellationToken stop)
    {
        var listed = await cluster.AskAsync<ListGroupsRequest, ListGroupsResponse>(broker, new(), (0, 5), stop);
        KafkaClientException.ThrowIfFailed(listed.ErrorCode, "list the groups");
        List<RemoteGroup> groups = [];
        foreach (ListGroupsResponse.ListedGroup group in listed.Groups)
        {
            bool isShare = group.ProtocolType == "share";
            (short error, IEnumerable<OffsetToCommit> offsets) = await (
                isShare ? ReadStartsAsync(cluster, broker, group.GroupId, stop) : ReadCommitsAsync(cluster, broker, group.GroupId, stop)
            );
            if ((ErrorCode)error is not (ErrorCode.GroupIdNotFound or ErrorCode.GroupAuthorizationFailed))
            {
                KafkaClientException.ThrowIfFailed(error, $"read the offsets of group '{group.GroupId}'");
                groups.Add(new RemoteGroup(group.GroupId, isShare, group.GroupState is not ("" or "Empty" or "Dead"), [.. offsets]));
            }
        }
        return groups;
    }

    private static async Task<(short, IEnumerable<OffsetToCommit>)> ReadCommitsAsync(
        KafkaCluster cluster,
        string broker,
        string groupId,
        CancellationToken stop
    )
    {
        var response = await cluster.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(
            broker,
            new() { GroupId = groupId, Topics = null },
            (2, 7),
            stop
        );
        return (
            response.ErrorCode,
            from topic in response.Topics
            from each in topic.Partitions
            where each is { ErrorCode: 0, CommittedOffset: >= 0 }
            select new OffsetToCommit(new(topic.Name, each.PartitionIndex), new(each.CommittedOffset), LeaderEpoch.Unknown, each.Metadata)
        );
    }

    private static async Task<(short, IEnumerable<OffsetToCommit>)> ReadStartsAsync(
        KafkaCluster cluster,
        string broker,
        string groupId,
        CancellationToken stop
    )
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = groupId, Topics = null }] };
        var response = await cluster.AskAsync<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            broker,
            request,
            (0, 1),
            stop
        );
        return (
            response.Groups.Select(each => each.ErrorCode).FirstOrDefault(),
            from topic in response.Groups.SelectMany(each => each.Topics)
            from each in topic.Partitions
            where each is { ErrorCode: 0, StartOffset: >= 0 }
            select new OffsetToCommit(new(topic.TopicName, each.PartitionIndex), new(each.StartOffset), LeaderEpoch.Unknown, null)
        );
    }
}
