using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// The range assignor of classic groups: gives each subscriber of a topic a contiguous range of partitions, ordered by group instance id or
/// member id. Pure.
/// </summary>
internal static class RangeAssignment
{
    /// <summary>Returns all topics that the members subscribe to.</summary>
    public static IReadOnlyList<string> TopicsOf(IReadOnlyList<JoinedMember> members) => [.. members.SelectMany(TopicsOf).Distinct()];

    /// <summary>Computes every member's assignment. A topic without a partition count is treated as nonexistent.</summary>
    public static IReadOnlyList<MemberAssignment> Assign(
        IReadOnlyList<JoinedMember> members,
        IReadOnlyDictionary<string, int> partitionCounts
    )
    {
        Dictionary<string, List<TopicPartition>> given = members.ToDictionary(member => member.MemberId, _ => new List<TopicPartition>());
        JoinedMember[] inOrder =
        [
            .. members
                .OrderBy(member => member.GroupInstanceId is null)
                .ThenBy(member => member.GroupInstanceId ?? member.MemberId, StringComparer.Ordinal),
        ];
        foreach (
            IGrouping<string, string> readers in inOrder
                .SelectMany(member => TopicsOf(member).Select(topic => (topic, member.MemberId)))
                .GroupBy(each => each.topic, each => each.MemberId)
        )
        {
            Share(readers.Key, partitionCounts.GetValueOrDefault(readers.Key), [.. readers], given);
        }
        return
        [
            .. members.Select(member => new MemberAssignment(member.MemberId, ConsumerProtocol.WriteAssignment(given[member.MemberId]))),
        ];
    }

    private static void Share(string topic, int partitionCount, string[] readers, Dictionary<string, List<TopicPartition>> given)
    {
        (int each, int larger) = int.DivRem(partitionCount, readers.Length);
        int next = 0;
        for (int i = 0; i < readers.Length; i++)
        {
            for (int end = next + each + (i < larger ? 1 : 0); next < end; next++)
            {
                given[readers[i]].Add(new TopicPartition(topic, next));
            }
        }
    }

    private static IEnumerable<string> TopicsOf(JoinedMember member) =>
        (ConsumerProtocol.ReadSubscription(member.Metadata.Span) ?? []).Distinct();
}
