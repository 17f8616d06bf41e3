using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Coordinators;

/// <summary>
/// Decides whether lists that were collected from the nodes are complete. During a failover, every live node can respond without an error
/// while no node leads some partition of the coordinator topic. Thread-safe.
/// </summary>
internal sealed class CoordinatorCoverage(LeadershipCache rows, InternalTopics topics, IClusterNodes nodes)
{
    /// <summary>Describes the partitions that no node has listed, or returns null. Pure.</summary>
    /// <param name="topicName">The coordinator's topic.</param>
    /// <param name="rows">Its partitions. One that has never had a leader is empty.</param>
    /// <param name="listed">The partitions that the nodes have listed.</param>
    public static string? FindGap(string topicName, IEnumerable<LeadershipRow> rows, IEnumerable<int> listed) =>
        Describe(topicName, rows.Where(row => row.LeaderNode is not null).ExceptBy(listed, row => row.Partition));

    /// <summary>
    /// Describes the partitions whose leader is down and that a node must answer for, or returns null. A partition's live replicas answer
    /// for it. If it has none, every node does. Pure.
    /// </summary>
    public static string? FindOrphans(string topicName, IEnumerable<LeadershipRow> rows, IReadOnlySet<NodeId> alive, NodeId node) =>
        Describe(
            topicName,
            rows.Where(row =>
                row.LeaderNode is { } leader && !alive.Contains(leader) && (row.Replicas.Contains(node) || !alive.Overlaps(row.Replicas))
            )
        );

    /// <summary>Describes the partitions that no node has listed, or returns null.</summary>
    public string? FindGap(string topicName, IEnumerable<int> listed) => FindGap(topicName, RowsOf(topicName), listed);

    /// <summary>Describes the partitions whose leader is down and that this node must answer for, or returns null.</summary>
    public string? FindOrphans(string topicName) => FindOrphans(topicName, RowsOf(topicName), nodes.Running.ToHashSet(), nodes.Self);

    private static string? Describe(string topicName, IEnumerable<LeadershipRow> missing) =>
        missing.Count() is > 0 and var count
            ? $"The list would be incomplete: no coordinator is available for {count} of the partitions of {topicName}. Retry later."
            : null;

    private IReadOnlyList<LeadershipRow> RowsOf(string topicName) => topics.Find(topicName) is { } topic ? rows.RowsOf(topic.TopicId) : [];
}
