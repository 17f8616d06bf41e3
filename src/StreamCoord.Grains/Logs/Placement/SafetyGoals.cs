namespace StreamCoord.Grains.Placement;

/// <summary>
/// The goals that move or add particular replicas. <see cref="PlacementPlanner"/> chooses where they go. Not thread-safe, and not
/// valid after another goal has changed the layout.
/// </summary>
internal sealed class SafetyGoals(Layout layout)
{
    // Created on first use, because most plans need none.
    private readonly Dictionary<PartitionKind, PlacementPlanner> _planners = [];

    /// <summary>Replaces the replicas of lost and drained nodes.</summary>
    public void Heal()
    {
        IEnumerable<Layout.Partition> urgentFirst = layout
            .Partitions.Where(partition => Array.Exists(partition.Replicas, node => node.IsLeaving))
            .OrderBy(partition => partition.Replicas.Count(node => node.State != NodeState.Lost))
            .ThenByDescending(partition => partition.Load.Kind);
        foreach (Layout.Partition partition in urgentFirst)
        {
            foreach (Layout.Node from in partition.Replicas.Where(node => node.IsLeaving).OrderByDescending(node => node.State))
            {
                BalanceGoal goal = from.State == NodeState.Lost ? BalanceGoal.Replication : BalanceGoal.Drain;
                // A slightly fuller disk is the last resort.
                _ =
                    TryMove(partition, from, goal, to => to.Fits(partition.Load.SizeBytes, layout.FillPercent))
                    || TryMove(partition, from, goal, to => to.Fits(partition.Load.SizeBytes, layout.HealPercent));
            }
        }
    }

    /// <summary>Adds replicas to the partitions that have too few, as far as there are nodes.</summary>
    public void RaiseFactors()
    {
        foreach (Layout.Partition partition in layout.Partitions.Where(each => each.LacksReplicas))
        {
            while (
                partition.LacksReplicas
                && Choose(partition, from: null, to => to.Fits(partition.Load.SizeBytes, layout.HealPercent)) is { } added
            )
            {
                layout.Add(partition, added, BalanceGoal.Factor);
            }
        }
    }

    /// <summary>Moves replicas to racks that have at least two fewer, so that five replicas in three racks survive any rack.</summary>
    public void SpreadOverRacks()
    {
        foreach (Layout.Partition partition in layout.Partitions.Where(partition => partition.MayBalance))
        {
            // From the end, so that the leader stays.
            for (int i = partition.Replicas.Length - 1; i > 0 && layout.RackCount > 1; i--)
            {
                Layout.Node from = partition.Replicas[i];
                if (partition.CountIn(from.Rack) is > 1 and var count && (count > 2 || partition.RackCount < layout.RackCount))
                {
                    TryMove(partition, from, BalanceGoal.Racks, to =>
                        partition.CountIn(to.Rack) < count - 1 && to.Fits(partition.Load.SizeBytes, layout.HealPercent)
                    );
                }
            }
        }
    }

    /// <summary>Moves leadership to the racks that a topic prefers, with a replica if there is none.</summary>
    public void PlaceLeaders()
    {
        foreach (Layout.Partition partition in layout.Partitions.Where(each => !each.Prefers(each.Leader) && each.MayBalance))
        {
            if (Array.Find(partition.Replicas, partition.Prefers) is { } preferred)
            {
                layout.Lead(partition, preferred, BalanceGoal.LeaderRacks);
            }
            else
            {
                TryMove(partition, partition.Leader, BalanceGoal.LeaderRacks, to =>
                    partition.Prefers(to) && layout.MayReplace(partition, partition.Leader, to)
                );
            }
        }
    }

    /// <summary>Moves replicas off disks that are too full.</summary>
    public void RelieveDisks()
    {
        foreach (Layout.Node from in layout.Active.Where(node => !node.Fits(0, layout.DiskPercentMax)))
        {
            Layout.Partition[] own = [.. layout.Partitions.Where(each => each.Has(from) && each.Load.SizeBytes > 0 && each.MayBalance)];
            // First the largest replicas that do not free more than is needed, and then the smallest that does.
            IEnumerable<Layout.Partition> order = Enumerable
                .Reverse(own)
                .Where(each => !from.Fits(-each.Load.SizeBytes, layout.FillPercent))
                .Concat(own);
            foreach (Layout.Partition partition in order.TakeWhile(_ => !from.Fits(0, layout.FillPercent) && HasRoomAnywhere()))
            {
                TryMove(partition, from, BalanceGoal.Disk, to => layout.MayReplace(partition, from, to));
            }
        }
    }

    private bool HasRoomAnywhere() => Array.Exists(layout.Active, node => node.Fits(1, layout.FillPercent));

    private bool TryMove(Layout.Partition partition, Layout.Node from, BalanceGoal goal, Func<Layout.Node, bool> isAllowed)
    {
        if (Choose(partition, from, isAllowed) is not { } to)
        {
            return false;
        }
        layout.Replace(partition, from, to, goal);
        return true;
    }

    // Counts the node that it returns, so the caller must put the replica there.
    private Layout.Node? Choose(Layout.Partition partition, Layout.Node? from, Func<Layout.Node, bool> isAllowed)
    {
        if (!partition.Load.IsOnline || !Array.Exists(layout.Active, IsCandidate))
        {
            return null;
        }
        PlacementPlanner planner = PlannerOf(partition.Load.Kind);
        NodeId[] kept = [.. partition.Replicas.Where(node => node != from).Select(node => node.Id)];
        Layout.Node to = layout.Nodes[planner.Choose(kept, id => IsCandidate(layout.Nodes[id]))!.Value];
        if (from is not null)
        {
            planner.Count(from.Id, kept, change: -1);
        }
        planner.Count(to.Id, kept);
        return to;

        bool IsCandidate(Layout.Node node) => isAllowed(node) && !partition.Has(node);
    }

    private PlacementPlanner PlannerOf(PartitionKind kind) =>
        _planners.GetValueOrDefault(kind)
        ?? (
            _planners[kind] = new PlacementPlanner(
                [.. layout.Active.Select(node => new PlacedNode(node.Id, node.RackName))],
                layout.Partitions.Where(each => each.Load.Kind == kind).Select(each => Array.ConvertAll(each.Replicas, node => node.Id))
            )
        );
}
