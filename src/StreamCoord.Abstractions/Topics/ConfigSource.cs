namespace StreamCoord.Topics;

/// <summary>Where the value of a configuration comes from; the numbers are Kafka's.</summary>
internal enum ConfigSource : sbyte
{
    /// <summary>A dynamic topic config.</summary>
    Topic = 1,

    /// <summary>A dynamic per-broker config.</summary>
    Broker = 2,

    /// <summary>A dynamic cluster-wide config.</summary>
    AllBrokers = 3,

    /// <summary>A broker startup option.</summary>
    StaticBroker = 4,

    /// <summary>The built-in default.</summary>
    Default = 5,

    /// <summary>A log level.</summary>
    BrokerLogger = 6,

    /// <summary>A config of a client metrics subscription.</summary>
    ClientMetrics = 7,

    /// <summary>A dynamic group config.</summary>
    Group = 8,
}
