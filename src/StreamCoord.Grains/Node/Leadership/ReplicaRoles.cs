namespace StreamCoord.Grains.Leadership;

/// <summary>Says which replicas of a row may be in sync, and which are learners. Only the znode tree has learners. Immutable.</summary>
/// <remarks>
/// The silos may disagree, as they do while the option is changed by a rolling restart. That is safe: a leader's roles only decide whom it
/// adds to the in-sync set, and commits and elections depend on the stored set.
/// </remarks>
/// <param name="InternalFactor">The replication factor of the internal topics, if the cluster has enough nodes.</param>
internal sealed record ReplicaRoles(int InternalFactor)
{
    public static ReplicaRoles Default { get; } = new(3);

    /// <summary>The number of replicas, from the start of the list, that may be in sync and lead.</summary>
    public int InSyncMaxOf(LeadershipRow row) => row.TopicId == TreePartition.TopicId ? InternalFactor : int.MaxValue;

    /// <summary>True if the node is an assigned replica and not a learner.</summary>
    public bool IsToLead(LeadershipRow row, NodeId node)
    {
        for (int i = Math.Min(row.Replicas.Count, InSyncMaxOf(row)) - 1; i >= 0; i--)
        {
            if (row.Replicas[i] == node)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>True if every replica that is not a learner is in sync.</summary>
    public bool IsFullyInSync(LeadershipRow row) =>
        row.Replicas.Take(InSyncMaxOf(row)).All(node => row.InSync.Members.Any(member => member.Node == node));

    /// <summary>The in-sync replicas that a write to an internal topic needs: two of three, and three of five.</summary>
    public int InternalInSyncMin(int replicaCount) => (Math.Min(replicaCount, InternalFactor) + 1) / 2;
}
