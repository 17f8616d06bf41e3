using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Placement;

/// <summary>Plans the reassignments that remove all replicas from a node. Pure.</summary>
internal static class DrainPlan
{
    /// <summary>
    /// Returns new replicas, on as many racks as possible, for each partition assigned to the node. Null if there are too few other nodes.
    /// </summary>
    /// <param name="rows">Every partition.</param>
    /// <param name="node">The node to drain.</param>
    /// <param name="alive">The live nodes.</param>
    /// <param name="lowersFactor">Whether a partition without another node to go to keeps only its other replicas, if one is live.</param>
    /// <param name="away">The nodes that are down but may return. A partition that one of them could take is not lowered.</param>
    public static IReadOnlyList<(LeadershipRow Row, IReadOnlyList<NodeId> Target)>? Make(
        IReadOnlyCollection<LeadershipRow> rows,
        NodeId node,
        IReadOnlyCollection<PlacedNode> alive,
        bool lowersFactor = false,
        IReadOnlyCollection<NodeId>? away = null
    )
    {
        HashSet<NodeId> live = [.. alive.Select(other => other.Node)];
        var planner = new PlacementPlanner(
            [.. alive.Where(other => other.Node != node).OrderBy(other => other.Node.Value)],
            rows.Select(row => row.Assignment.Target)
        );
        List<(LeadershipRow, IReadOnlyList<NodeId>)> plan = [];
        foreach (LeadershipRow row in rows.Where(row => row.Assignment.Target.Contains(node)))
        {
            IReadOnlyList<NodeId> target = row.Assignment.Target;
            NodeId[] kept = [.. target.Where(other => other != node)];
            if (IsOfTree(row))
            {
                // Every live silo already has a replica of the tree.
                plan.AddRange(live.Contains(node) || target.Count == 1 ? [] : [(row, kept)]);
                continue;
            }
            if (planner.Choose(kept) is not { } found)
            {
                if (!lowersFactor || !live.Overlaps(kept) || away?.Except(target).Any() == true)
                {
                    return null;
                }
                plan.Add((row, kept));
                continue;
            }
            planner.Count(found, kept);
            plan.Add((row, [.. target.Select(other => other == node ? found : other)]));
        }
        return plan;
    }

    /// <summary>Returns the partitions of the node that already use all other live nodes.</summary>
    public static IEnumerable<LeadershipRow> FindCrowded(IEnumerable<LeadershipRow> rows, NodeId node, IReadOnlyCollection<NodeId> alive) =>
        rows.Where(row => !IsOfTree(row) && row.Assignment.Target.Contains(node) && alive.All(row.Assignment.Target.Contains));

    /// <summary>Counts the partitions that still have to move off the node.</summary>
    public static int CountLeft(IEnumerable<LeadershipRow> rows, NodeId node, IReadOnlyCollection<NodeId> alive) =>
        rows.Count(row =>
            !(IsOfTree(row) && alive.Contains(node))
            && (row.Replicas.Contains(node) || row.InSync.Members.Any(member => member.Node == node))
        );

    private static bool IsOfTree(LeadershipRow row) => row.TopicId == TreePartition.TopicId;
}
