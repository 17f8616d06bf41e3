using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>A leader epoch that a replica requests. Immutable.</summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Partition">The partition index.</param>
/// <param name="Expected">The current epoch, as read by the claimer.</param>
/// <param name="Next">The epoch it wants; newer than <paramref name="Expected"/>.</param>
internal readonly record struct Claim(TopicId TopicId, int Partition, LeaderEpoch Expected, LeaderEpoch Next)
{
    /// <summary>The in-sync set as read by a claimer that is only an eligible replica; null for an in-sync claimer.</summary>
    public InSyncSet? Eligible { get; init; }
}
