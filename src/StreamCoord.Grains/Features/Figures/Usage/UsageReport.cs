using StreamCoord.Figures;
using StreamCoord.Log;
using StreamCoord.Security;

namespace StreamCoord.Grains.Figures;

/// <summary>A topic on one silo.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Traffic">What the silo has appended and read.</param>
/// <param name="SizeBytes">The size of the logs that the silo leads; null if it leads none, or does not know one.</param>
internal readonly record struct TopicUse(string Name, TrafficTotals Traffic, long? SizeBytes);

/// <summary>A group's lag in one topic. A figure is null if it is unknown.</summary>
internal readonly record struct GroupLag(string Group, string Topic, int Members, long? Records, long? Seconds)
{
    public static IEnumerable<GroupLag> ListAll(GroupFigures group, ClusterSnapshot snapshot) =>
        group.Positions.GroupBy(lag => lag.Partition.Topic).Select(topic => Of(group, topic, snapshot));

    // The age in the known partitions is still a lower bound, unless it is 0. A transaction marker alone has no age, and must not hide
    // a stuck partition.
    private static GroupLag Of(GroupFigures group, IGrouping<string, CommittedLag> lags, ClusterSnapshot snapshot)
    {
        bool hasAllLogs = lags.All(lag => lag.Log is not null);
        bool hasAllAges = hasAllLogs && lags.All(lag => lag.Records == 0 || lag.OldestMs is not null);
        long seconds = snapshot.AgeSeconds(lags.Where(lag => lag.Records > 0).Min(lag => lag.OldestMs));
        return new(
            group.Name,
            lags.Key,
            group.Members,
            hasAllLogs ? lags.Sum(lag => lag.Records) : null,
            hasAllAges || seconds > 0 ? seconds : null
        );
    }
}

/// <summary>One silo's part of the metrics by topic, group and user, and the numbers of topics and lags that it omits. Immutable.</summary>
internal sealed record UsageReport(
    IReadOnlyList<TopicUse> Topics,
    IReadOnlyList<GroupLag> Lags,
    IReadOnlyList<UserTotals> Users,
    int OmittedTopics = 0,
    int OmittedLags = 0
)
{
    /// <summary>The most topics, and the most pairs of a group and a topic. A scrape then has at most 83,005 of these series.</summary>
    public const int RowsMax = 10_000;

    private const int GroupLengthMax = 1_024;

    /// <summary>Keeps the largest and busiest topics, and the groups that are furthest behind.</summary>
    public static UsageReport Bound(IReadOnlyList<TopicUse> topics, IReadOnlyList<GroupLag> lags, IReadOnlyList<UserTotals> users)
    {
        IReadOnlyList<TopicUse> largest = Keep(topics, topic => topic.Traffic.BytesIn + topic.Traffic.BytesOut + (topic.SizeBytes ?? 0));
        IReadOnlyList<GroupLag> latest = Keep(
            lags.Where(lag => lag.Group.Length <= GroupLengthMax).ToList(),
            // A group without members may have been retired long ago.
            lag => (lag.Members > 0, lag.Seconds, lag.Records)
        );
        return new(largest, latest, users, topics.Count - largest.Count, lags.Count - latest.Count);
    }

    /// <summary>Returns what a caller may see, given whether it may describe a resource.</summary>
    public UsageReport ShownTo(Func<AclResourceType, string, bool> mayDescribe) =>
        this with
        {
            Topics = [.. Topics.Where(topic => mayDescribe(AclResourceType.Topic, topic.Name))],
            Lags = [.. Lags.Where(lag => mayDescribe(AclResourceType.Group, lag.Group) && mayDescribe(AclResourceType.Topic, lag.Topic))],
            Users = mayDescribe(AclResourceType.Cluster, AclPattern.ClusterName) ? Users : [],
        };

    private static IReadOnlyList<T> Keep<T, TRank>(IReadOnlyList<T> rows, Func<T, TRank> rank) =>
        rows.Count <= RowsMax ? rows : [.. rows.OrderByDescending(rank).Take(RowsMax)];
}
