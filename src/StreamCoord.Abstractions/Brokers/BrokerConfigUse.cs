namespace StreamCoord.Brokers;

/// <summary>How the service supports a Kafka broker config.</summary>
internal enum BrokerConfigUse
{
    /// <summary>Supported and can be changed at run time.</summary>
    Changeable,

    /// <summary>Supported as a startup option.</summary>
    Option,

    /// <summary>Changes are accepted but have no effect.</summary>
    Accepted,

    /// <summary>Not applicable; changes are rejected.</summary>
    Refused,
}
