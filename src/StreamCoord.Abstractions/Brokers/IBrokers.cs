namespace StreamCoord.Brokers;

/// <summary>This silo's view of the live brokers registered in the znode tree. Never blocks. Thread-safe.</summary>
internal interface IBrokers
{
    /// <summary>The live brokers, ordered by id. Always includes this silo.</summary>
    IReadOnlyList<LiveBroker> Alive { get; }

    /// <summary>
    /// The brokers in Kafka's metadata responses, ordered by id: the live ones, and those that have failed and whose registration has
    /// not expired. Some clients never reconnect to a broker that has left the list.
    /// </summary>
    IReadOnlyList<LiveBroker> Listed => Alive;

    /// <summary>
    /// The live controller, or null. It executes admin requests made through znodes; any broker serves clients' controller requests.
    /// </summary>
    NodeId? Controller { get; }

    /// <summary>Finds a broker by id; null if it is not alive.</summary>
    LiveBroker? Find(NodeId node);
}
