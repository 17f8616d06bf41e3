namespace StreamCoord.Gateway.Kafka.Configs;

/// <summary>The resource types that have configurations. The values match Kafka's.</summary>
internal enum ConfigResourceType : sbyte
{
    /// <summary>A topic, by name.</summary>
    Topic = 2,

    /// <summary>A broker, by id.</summary>
    Broker = 4,

    /// <summary>A broker's log levels, by its id.</summary>
    BrokerLogger = 8,

    /// <summary>A client metrics subscription, by name, whether it exists or not.</summary>
    ClientMetrics = 16,

    /// <summary>A consumer group, by id, whether it exists or not.</summary>
    Group = 32,
}
