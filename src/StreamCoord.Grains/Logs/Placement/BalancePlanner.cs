namespace StreamCoord.Grains.Placement;

/// <summary>Plans the moves that heal and balance a cluster (ADR 0035). Pure and deterministic.</summary>
/// <remarks>
/// The goals run in order of priority, and none may undo an earlier one. They repeat until nothing changes, so a plan for the resulting
/// cluster is empty.
/// </remarks>
internal static class BalancePlanner
{
    /// <param name="cluster">The nodes and partitions.</param>
    /// <param name="diskPercentMax">The disk usage above which a node gives replicas away.</param>
    /// <param name="balances">False to move only the replicas of lost and drained nodes.</param>
    public static MovePlan Plan(ClusterLoad cluster, int diskPercentMax, bool balances)
    {
        var layout = new Layout(cluster, diskPercentMax);
        for (int before = -1; before != layout.ChangeCount; )
        {
            before = layout.ChangeCount;
            var safety = new SafetyGoals(layout);
            safety.Heal();
            if (balances)
            {
                safety.RaiseFactors();
                safety.SpreadOverRacks();
                safety.PlaceLeaders();
                safety.RelieveDisks();
                foreach (PartitionKind kind in (PartitionKind[])[PartitionKind.Client, PartitionKind.Internal])
                {
                    CountGoal.OfReplicas(layout, kind).Level();
                    CountGoal.OfLeaders(layout, kind).Level();
                }
                new TrafficGoal(layout).Level();
            }
        }
        return new MovePlan([.. layout.Moves], [.. UnmetGoals.OfHealing(layout), .. balances ? UnmetGoals.OfBalancing(layout) : []]);
    }
}

/// <summary>The moves, the most urgent first, and a sentence for each goal that they do not meet. Immutable.</summary>
internal sealed record MovePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<string> Unmet);

/// <summary>New replicas, or a new order of them, for a partition. Immutable.</summary>
/// <param name="Partition">The partition as it is now.</param>
/// <param name="Target">Its replicas afterwards, preferred leader first.</param>
/// <param name="Goal">The first goal that asked for a change.</param>
/// <param name="Cause">The node that this goal relieved.</param>
internal sealed record PlannedMove(PartitionLoad Partition, IReadOnlyList<NodeId> Target, BalanceGoal Goal, NodeId Cause)
{
    /// <summary>The bytes to copy.</summary>
    public long SizeBytes => Partition.SizeBytes * Target.Count(node => !Partition.Replicas.Contains(node));
}
