namespace StreamCoord.Grains.Replicas;

/// <summary>Whether a replica may claim a leader epoch. It is independent of the <see cref="ReplicaRole"/>.</summary>
internal enum Candidacy
{
    /// <summary>It claims an epoch when that is due.</summary>
    Standing,

    /// <summary>It is handing over its leadership, or has done so. It leaves the next epoch to its successor.</summary>
    Withdrawn,
}
