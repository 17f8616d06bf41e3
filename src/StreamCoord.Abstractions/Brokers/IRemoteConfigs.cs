namespace StreamCoord.Brokers;

/// <summary>Asks other brokers for their configurations, because only a broker itself knows its options. Thread-safe.</summary>
internal interface IRemoteConfigs
{
    /// <summary>Returns a broker's <see cref="IBroker.Configs"/>, or null if it is down.</summary>
    Task<IReadOnlyList<BrokerConfig>?> FindAsync(NodeId node);
}
