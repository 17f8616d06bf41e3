namespace StreamCoord.Replication;

/// <summary>
/// A leader's request to change the in-sync set. The table applies it only if the row still has this epoch and version. Immutable.
/// </summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Version">The expected row version.</param>
/// <param name="Members">The in-sync replicas after it.</param>
public sealed record InSyncChange(LeaderEpoch Epoch, long Version, IReadOnlyList<ReplicaId> Members)
{
    /// <summary>The eligible leader replicas after it (<see cref="InSyncSet.Eligible"/>).</summary>
    public IReadOnlyList<ReplicaId> Eligible { get; init; } = [];

    /// <summary><see cref="InSyncSet.LaggingMax"/> after it.</summary>
    public int LaggingMax { get; init; }

    /// <summary>Why replicas leave or join, in sentences. Empty if none does.</summary>
    public string Reason { get; init; } = "";

    /// <summary>The set after the change.</summary>
    public InSyncSet Result => new(Members, Version + 1) { Eligible = Eligible, LaggingMax = LaggingMax };
}
