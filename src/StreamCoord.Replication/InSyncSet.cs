namespace StreamCoord.Replication;

/// <summary>
/// The replicas that have the committed records, as the leadership table lists them: only they may lead next. Immutable.
/// </summary>
/// <param name="Members">The in-sync replicas, including the leader.</param>
/// <param name="Version">Incremented by every change to the row, so that stale changes are rejected.</param>
public sealed record InSyncSet(IReadOnlyList<ReplicaId> Members, long Version)
{
    /// <summary>
    /// The eligible leader replicas (KIP-966). They left the set when it fell below <c>min.insync.replicas</c>. Nothing is committed from
    /// then on until this list is empty again, so they fall no further behind, and may lead when no member is alive.
    /// </summary>
    public IReadOnlyList<ReplicaId> Eligible { get; init; } = [];

    /// <summary>
    /// How many of the <see cref="Candidates"/> may lack the newest committed records, because a majority commits without them (ADR 0046).
    /// A successor must compare one more log than that. With Kafka's rule, it is 0.
    /// </summary>
    public int LaggingMax { get; init; }

    /// <summary>The in-sync and the eligible replicas.</summary>
    public IEnumerable<ReplicaId> Candidates => Members.Concat(Eligible);

    /// <summary>True when a replica is in sync.</summary>
    public bool Contains(ReplicaId replica) => Members.Contains(replica);

    /// <summary>True for one of the <see cref="Candidates"/>.</summary>
    public bool MayLead(ReplicaId replica) => Members.Contains(replica) || Eligible.Contains(replica);

    /// <summary>The set after an eligible replica was elected. The others stay eligible: nothing was committed since they left.</summary>
    public InSyncSet ElectEligible(ReplicaId replica) =>
        new([replica], Version + 1) { Eligible = [.. Members.Union(Eligible).Where(other => other != replica)], LaggingMax = LaggingMax };
}
