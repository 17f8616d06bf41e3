using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>Selects a consumer's preferred read replica for partitions that this broker leads (KIP-392). Thread-safe.</summary>
internal sealed class PreferredReplicas(ICopyProgress copies, IBrokers brokers, ClusterIdentity identity, KafkaGatewayOptions options)
{
    /// <summary>Returns the broker to read from; null for this broker.</summary>
    /// <param name="partition">A partition that is led here.</param>
    /// <param name="rack">The client's rack; empty for none.</param>
    /// <param name="listener">The client's listener, which the broker must have.</param>
    /// <param name="from">The fetch offset.</param>
    public NodeId? Find(TopicPartition partition, string rack, string listener, Offset from)
    {
        if (
            options.ReplicaSelector == ReplicaSelector.None
            || rack.Length == 0
            || brokers.Find(identity.NodeId)?.Rack == rack
            || brokers.Alive.All(broker => broker.Rack != rack)
        )
        {
            return null;
        }
        var reachable = new ListenerBrokers(brokers, listener);
        NodeId? chosen = Choose(copies.FindInSync(partition).Where(copy => reachable.Find(copy.Node)?.Rack == rack), from);
        if (chosen is { } node)
        {
            copies.SendReaders(partition, node);
        }
        return chosen;
    }

    // Uses Kafka's order. Skips replicas that have not reached the fetch offset, which would make the client wait.
    private static NodeId? Choose(IEnumerable<CopyEnd> onRack, Offset from) =>
        onRack
            .Where(copy => copy.End >= from)
            .OrderByDescending(copy => copy.End)
            .ThenByDescending(copy => copy.Node.Value)
            .Select(copy => (NodeId?)copy.Node)
            .FirstOrDefault();
}
