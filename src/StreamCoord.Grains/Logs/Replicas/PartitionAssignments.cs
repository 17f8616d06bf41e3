using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Replicas;

/// <summary>Converts leadership rows to partition metadata for clients. Pure.</summary>
internal static class PartitionAssignments
{
    /// <summary>
    /// If the partition has never had a leader, reports its first in-sync replica, which becomes the leader on the first request.
    /// </summary>
    public static PartitionAssignment Of(LeadershipRow row) =>
        new(row.Partition, row.LeaderNode ?? row.InSync.Members[0].Node, row.Replicas, NodesOf(row.InSync.Members))
        {
            Epoch = row.LeaderEpoch,
            Adding = row.Assignment.Adding,
            Removing = row.Assignment.Removing,
            LaggingMax = row.InSync.LaggingMax,
        };

    // Without LINQ, because a survey calls this for every partition.
    private static NodeId[] NodesOf(IReadOnlyList<ReplicaId> replicas)
    {
        var nodes = new NodeId[replicas.Count];
        for (int i = 0; i < nodes.Length; i++)
        {
            nodes[i] = replicas[i].Node;
        }
        return nodes;
    }
}
