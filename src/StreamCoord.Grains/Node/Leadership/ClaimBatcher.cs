namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Batches the claims of this silo, so that a thousand partitions are taken over by a few calls. One per silo; safe for concurrent use.
/// </summary>
internal sealed class ClaimBatcher(ILeadershipTable table, ClusterIdentity identity)
{
    private readonly RowBatcher<Claim> _inSync = new(
        claims => table.ClaimAsync(claims, identity.Replica),
        claim => (claim.TopicId, claim.Partition)
    );
    private readonly RowBatcher<Claim> _eligible = new(
        claims => table.ElectEligibleAsync(claims, identity.Replica),
        claim => (claim.TopicId, claim.Partition)
    );

    /// <summary>
    /// Claims an epoch; see <see cref="ILeadershipTable.ClaimAsync"/>. Returns the row as it is afterwards, or null when there is none.
    /// </summary>
    public Task<LeadershipRow?> ClaimAsync(Claim claim) => (claim.Eligible is null ? _inSync : _eligible).AskAsync(claim);
}
