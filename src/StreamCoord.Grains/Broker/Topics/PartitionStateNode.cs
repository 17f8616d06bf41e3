using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Leadership;

namespace StreamCoord.Grains.Topics;

/// <summary>The JSON of /brokers/topics/T/partitions/P/state, which mirrors the leadership table for tools. Immutable.</summary>
internal sealed record PartitionStateNode(int ControllerEpoch, int Leader, int Version, int LeaderEpoch, IReadOnlyList<int> Isr)
{
    /// <summary>
    /// If the partition has never had a leader, writes its first in-sync replica, which becomes the leader in epoch 0 on the first request.
    /// </summary>
    public static byte[] Write(LeadershipRow row, int controllerEpoch)
    {
        NodeId leader = row.LeaderNode ?? row.InSync.Members[0].Node;
        var node = new PartitionStateNode(
            controllerEpoch,
            leader.Value,
            1,
            Math.Max(row.LeaderEpoch.Value, 0),
            [.. row.InSync.Members.Select(member => member.Node.Value)]
        );
        return JsonSerializer.SerializeToUtf8Bytes(node, KafkaJson.Default.PartitionStateNode);
    }
}
