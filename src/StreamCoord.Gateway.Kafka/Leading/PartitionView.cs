using StreamCoord.Brokers;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Leading;

/// <summary>A partition's metadata as reported to clients. An offline leader is reported as no leader. Immutable.</summary>
/// <param name="Error"><see cref="ErrorCode.LeaderNotAvailable"/> if there is no leader.</param>
/// <param name="LeaderId">The broker that leads it, or <see cref="NoLeader"/>.</param>
/// <param name="LeaderEpoch">The latest leader epoch. 0 for a partition that was never used, because clients take -1 as stale.</param>
/// <param name="Replicas">The assigned replicas.</param>
/// <param name="InSync">The in-sync replicas.</param>
/// <param name="Offline">The offline replicas.</param>
internal sealed record PartitionView(
    ErrorCode Error,
    int LeaderId,
    int LeaderEpoch,
    IReadOnlyList<int> Replicas,
    IReadOnlyList<int> InSync,
    IReadOnlyList<int> Offline
)
{
    /// <summary>The leader id of a partition without a leader.</summary>
    public const int NoLeader = -1;

    /// <summary>The view of a client that can be told that the leader lacks its listener.</summary>
    public static PartitionView Through(PartitionAssignment partition, ListenerBrokers brokers) =>
        brokers.LacksListener(partition.Leader)
            ? Of(partition, brokers) with
            {
                Error = ErrorCode.ListenerNotFound,
            }
            : Of(partition, brokers);

    /// <summary>The view of a partition.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="brokers">The live brokers.</param>
    /// <param name="hidesOffline">Whether to omit offline replicas and report an error, for clients that cannot handle them.</param>
    public static PartitionView Of(PartitionAssignment partition, IBrokers brokers, bool hidesOffline = false)
    {
        bool isLed = brokers.Find(partition.Leader) is not null;
        NodeId[] offline = [.. partition.Replicas.Where(node => brokers.Find(node) is null)];
        bool lacksSome = hidesOffline && (offline.Length > 0 || partition.InSyncReplicas.Any(node => brokers.Find(node) is null));
        return new PartitionView(
            !isLed ? ErrorCode.LeaderNotAvailable
                : lacksSome ? ErrorCode.ReplicaNotAvailable
                : ErrorCode.None,
            isLed ? partition.Leader.Value : NoLeader,
            Math.Max(partition.Epoch.Value, 0),
            Numbers(partition.Replicas),
            Numbers(partition.InSyncReplicas),
            [.. offline.Select(node => node.Value)]
        );

        IReadOnlyList<int> Numbers(IReadOnlyList<NodeId> nodes) =>
            [.. nodes.Where(node => !hidesOffline || brokers.Find(node) is not null).Select(node => node.Value)];
    }
}
