using StreamCoord.Topics;

namespace StreamCoord.Brokers;

/// <summary>This silo's view of the broker configs. Thread-safe.</summary>
internal interface IBrokerSettings
{
    /// <summary>The settings in effect on this silo.</summary>
    BrokerSettings Current { get; }

    /// <summary>The configs that correspond to this silo's log and topic options.</summary>
    IReadOnlyList<BrokerConfig> OfLogs { get; }

    /// <summary>Whether a broker's dynamic configs, or the cluster-wide ones, have a name. This version may not know it.</summary>
    bool IsStored(NodeId? broker, string name) => false;

    /// <summary>
    /// Changes a broker's dynamic configs, or the cluster-wide ones if <paramref name="broker"/> is null. Atomic, and durable on
    /// completion.
    /// </summary>
    Task<ConfigReply> AlterAsync(NodeId? broker, IReadOnlyList<ConfigChange> changes, bool validateOnly);
}
