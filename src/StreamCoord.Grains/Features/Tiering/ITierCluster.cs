using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>What a <see cref="TieredReplica"/> needs from the rest of the cluster. Thread-safe.</summary>
internal interface ITierCluster
{
    Tier Tier { get; }

    ITierCatalog Catalog { get; }

    /// <inheritdoc cref="TierFolder.Known"/>
    string? KnownFolder { get; }

    string? FindName(TopicId topicId);

    /// <inheritdoc cref="TierReplicas.ListFollowersAsync"/>
    Task<IReadOnlyList<ReplicaRecords>> ListFollowersAsync(TierPartition partition);

    /// <summary>Returns true if the topic exists, and its latest stored configuration has no tiering.</summary>
    Task<bool> IsTieringOffAsync(TopicId topicId);
}
