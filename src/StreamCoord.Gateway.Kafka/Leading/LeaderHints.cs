using StreamCoord.Brokers;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Kafka.Leading;

/// <summary>
/// Gives the current leader to a client that contacted the wrong broker, saving a metadata request (KIP-951). Thread-safe.
/// </summary>
internal sealed class LeaderHints(ILocalPartitions locals, IBrokers brokers, ClusterIdentity identity)
{
    /// <summary>Returns the partition's leader; null unless it is known to be another live broker.</summary>
    public LeaderHint? Find(TopicPartition partition) =>
        locals.FindLeader(partition) is { } leader && leader.Node != identity.NodeId && brokers.Find(leader.Node) is { } broker
            ? new LeaderHint(broker, leader.Epoch)
            : null;

    /// <summary>Returns the leader with the address of a listener; null if it lacks that listener.</summary>
    public LiveBroker? Reach(LeaderHint hint, string listener) => new ListenerBrokers(brokers, listener).Find(hint.Broker.NodeId);
}

/// <summary>The current leader of a partition. Immutable.</summary>
/// <param name="Broker">The leader's id and address.</param>
/// <param name="Epoch">The leader epoch.</param>
internal sealed record LeaderHint(LiveBroker Broker, LeaderEpoch Epoch);
