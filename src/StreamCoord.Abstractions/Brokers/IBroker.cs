namespace StreamCoord.Brokers;

/// <summary>Describes this silo as a Kafka broker for admin clients. Only the configs change at run time. Thread-safe.</summary>
internal interface IBroker
{
    /// <summary>The broker id.</summary>
    NodeId NodeId { get; }

    /// <summary>The host advertised to Kafka clients.</summary>
    string Host { get; }

    /// <summary>The port advertised to Kafka clients.</summary>
    int Port { get; }

    /// <summary>The advertised address of each listener; empty if there is only one.</summary>
    IReadOnlyList<BrokerAddress> Addresses => [];

    /// <summary>The broker's rack; null if not configured.</summary>
    string? Rack { get; }

    /// <summary>Its configurations, sorted by name (ordinal).</summary>
    IReadOnlyList<BrokerConfig> Configs { get; }
}
