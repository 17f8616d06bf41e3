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
    /// <param name="canServe">False if the node runs a version that cannot serve the topic. Null if all nodes can.</param>
    public static IReadOnlyList<(LeadershipRow Row, IReadOnlyList<NodeId> Target)>? Make(
        IReadOnlyCollection<LeadershipRow> rows,
        NodeId node,
        IReadOnlyCollection<PlacedNode> alive,
        Func<NodeId, TopicId, bool>? canServe = null
    )
    {
        canServe ??= (_, _) => true;
        Dictionary<NodeId, string?> racks = alive.ToDictionary(other => other.Node, other => other.Rack);
        Dictionary<NodeId, int> copies = racks
            .Keys.Where(other => other != node)
            .ToDictionary(other => other, other => rows.Count(row => row.Assignment.Target.Contains(other)));
        List<(LeadershipRow, IReadOnlyList<NodeId>)> plan = [];
        foreach (LeadershipRow row in rows.Where(row => row.Assignment.Target.Contains(node)))
        {
            IReadOnlyList<NodeId> target = row.Assignment.Target;
            if (IsOfTree(row))
            {
                // Every live silo already has a replica of the tree.
                plan.AddRange(racks.ContainsKey(node) || target.Count == 1 ? [] : [(row, target.Where(other => other != node).ToArray())]);
                continue;
            }
            string?[] taken = [.. target.Where(other => other != node && racks.ContainsKey(other)).Select(other => racks[other])];
            NodeId? heir = copies
                .Keys.Except(target)
                .OrderByDescending(other => canServe(other, row.TopicId))
                .ThenBy(other => taken.Contains(racks[other]))
                .ThenBy(other => copies[other])
                .ThenBy(other => other.Value)
                .Select(other => (NodeId?)other)
                .FirstOrDefault();
            if (heir is not { } found)
            {
                return null;
            }
            if (!canServe(found, row.TopicId) && taken.Length > 0)
            {
                // The older silo adds its own replica when it is upgraded. Only the last live replica moves to it, to keep the records.
                plan.Add((row, [.. target.Where(other => other != node)]));
                continue;
            }
            copies[found]++;
            plan.Add((row, [.. target.Select(other => other == node ? found : other)]));
        }
        return plan;
    }

    /// <summary>Counts the partitions that still have to move off the node.</summary>
    public static int CountLeft(IEnumerable<LeadershipRow> rows, NodeId node, IReadOnlyCollection<NodeId> alive) =>
        rows.Count(row =>
            !(IsOfTree(row) && alive.Contains(node))
            && (row.Replicas.Contains(node) || row.InSync.Members.Any(member => member.Node == node))
        );

    private static bool IsOfTree(LeadershipRow row) => row.TopicId == TreePartition.TopicId;
}
