using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>The leader and replicas of a partition. Immutable.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition number.</param>
/// <param name="Leader">The current or most recent leader.</param>
/// <param name="Brokers">The assigned replicas, including dead brokers.</param>
/// <param name="InSync">The in-sync replicas. May include a dead broker that has not been removed yet.</param>
internal sealed record PartitionPlacement(string Topic, int Partition, int Leader, IReadOnlyList<int> Brokers, IReadOnlyList<int> InSync)
{
    public static PartitionPlacement Of(string topic, V2Partition partition) =>
        new(
            topic,
            partition.Partition,
            partition.Leader,
            [.. partition.Replicas.Select(replica => replica.Broker)],
            [.. partition.Replicas.Where(replica => replica.InSync).Select(replica => replica.Broker)]
        );

    /// <summary>Whether any replica is out of sync or on a dead broker.</summary>
    public bool IsUnderReplicated(IReadOnlySet<int> alive) => !Brokers.All(broker => alive.Contains(broker) && InSync.Contains(broker));
}
