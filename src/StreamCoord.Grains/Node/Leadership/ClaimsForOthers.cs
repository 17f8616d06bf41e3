using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>Makes another replica the leader in the table. It learns that from the row, and takes over from itself.</summary>
internal static class ClaimsForOthers
{
    /// <summary>Returns the new row. Null if the row has changed, or the replica is neither in sync nor eligible.</summary>
    public static async Task<LeadershipRow?> TryClaimForAsync(
        this ILeadershipTable table,
        ReplicaId chosen,
        LeadershipRow row,
        LeaderEpoch next
    )
    {
        var claim = new Claim(row.TopicId, row.Partition, row.LeaderEpoch, next);
        IReadOnlyList<LeadershipRow> rows =
            row.InSync.Contains(chosen) ? await table.ClaimAsync([claim], chosen)
            : row.InSync.MayLead(chosen) ? await table.ElectEligibleAsync([claim with { Eligible = row.InSync }], chosen)
            : [];
        return rows is [{ } claimed] && claimed.LeaderEpoch == next && claimed.LeaderNode == chosen.Node ? claimed : null;
    }
}
