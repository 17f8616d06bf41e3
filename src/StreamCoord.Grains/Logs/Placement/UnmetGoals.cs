namespace StreamCoord.Grains.Placement;

/// <summary>Explains the goals that a finished plan does not meet. Pure.</summary>
internal static class UnmetGoals
{
    /// <summary>The partitions that stay on lost or drained nodes.</summary>
    public static IEnumerable<string> OfHealing(Layout layout) => Summarize(layout, partition => Array.Find(partition.Replicas, node =>
                node.IsLeaving
            )
                is not { } left
                ? null
            : !partition.Load.IsOnline ? $"Replicas of broker {left.Id} cannot be rebuilt, because no in-sync replica is running. Start it."
            : layout.Active.All(partition.Has)
                ? $"Replicas cannot leave broker {left.Id}, because every available broker has one. Add a silo."
            : $"Replicas cannot leave broker {left.Id}, because other disks would be over {layout.HealPercent}% full. Add space.");

    /// <summary>The other goals.</summary>
    public static IEnumerable<string> OfBalancing(Layout layout)
    {
        IEnumerable<string> factors = Summarize(layout, partition =>
            partition.LacksReplicas && !layout.Active.All(partition.Has)
                ? $"Partitions lack replicas, because other disks would be over {layout.HealPercent}% full. Add space."
                : null
        );
        IEnumerable<string> racks = Summarize(layout, partition => layout.RackCount < 2
            || !partition.MayBalance
            // With three racks, none needs to have half of the replicas.
            || partition.RackCount >= Math.Min(partition.Replicas.Length, Math.Max(layout.RackCount, 3))
                ? null
            : partition.RackCount == layout.RackCount
                ? $"Replicas share a rack, because there are only {layout.RackCount} racks. Add a silo in another one."
            : "Replicas share a rack, because the disks in the other racks are too full. Add space there.");
        IEnumerable<string> leaders = Summarize(layout, partition =>
            partition.Prefers(partition.Leader) || !partition.MayBalance
                ? null
                : "Leaders are outside their topic's preferred racks, because no broker there has room. Check the racks' names."
        );
        IEnumerable<string> disks =
            from node in layout.Active
            where !node.Fits(0, layout.DiskPercentMax)
            select $"The disk of broker {node.Id} is over {layout.DiskPercentMax}% full, and no other broker can take more of its "
                + "replicas. Add space or a silo, or lower retention.";
        return [.. factors, .. racks, .. leaders, .. disks, .. OfEvenness(layout)];
    }

    private static IEnumerable<string> OfEvenness(Layout layout)
    {
        if (CountGoal.OfReplicas(layout, PartitionKind.Client).IsUneven)
        {
            yield return "Brokers have uneven numbers of replicas, because of unequal racks, full disks or explicit assignments.";
        }
        else if (CountGoal.OfLeaders(layout, PartitionKind.Client).IsUneven)
        {
            yield return "Brokers lead uneven numbers of partitions, because of preferred racks, explicit assignments or too few replicas.";
        }
        foreach (Layout.Node node in new TrafficGoal(layout).Busy)
        {
            yield return $"Broker {node.Id} has much more traffic than the others, and no move helps. Add partitions to its busiest topic.";
        }
    }

    private static IEnumerable<string> Summarize(Layout layout, Func<Layout.Partition, string?> explain) =>
        layout
            .Partitions.Select(explain)
            .OfType<string>()
            .CountBy(text => text)
            .Select(each => $"{each.Key} Partitions affected: {each.Value}.");
}
