using StreamCoord.Topics;

namespace StreamCoord.ClientMetrics;

/// <summary>The cluster's subscriptions, which say which Kafka clients push which metrics (KIP-714). One per silo; thread-safe.</summary>
/// <remarks>A successful change is durable and in effect on this silo. Other silos apply it shortly after.</remarks>
internal interface ISubscriptions
{
    /// <summary>Returns the <see cref="SubscriptionConfigs"/> that are set, by subscription.</summary>
    Task<IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>>> ListAsync();

    /// <summary>Applies all changes, or none. A subscription exists while it has a configuration.</summary>
    Task<ConfigReply> AlterAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly);
}
