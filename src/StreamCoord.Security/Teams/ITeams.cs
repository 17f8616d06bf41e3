namespace StreamCoord.Security;

/// <summary>Changes and measures the cluster's teams. <see cref="AclSet.Teams"/> has their definitions. Thread-safe.</summary>
/// <remarks>A successful change is durable and in effect on this silo. Other silos apply it shortly after.</remarks>
public interface ITeams
{
    /// <summary>Creates a team, or replaces the one of its name. A dry run only checks it.</summary>
    Task<StoreOutcome> SetAsync(Team team, bool isDryRun);

    /// <summary>Deletes a team's definition, and nothing that it owns.</summary>
    /// <returns><see cref="ErrorCode.ResourceNotFound"/> if there is no such team.</returns>
    Task<StoreOutcome> RemoveAsync(string name);

    /// <summary>Returns what each team uses, by its name.</summary>
    Task<IReadOnlyDictionary<string, TeamFigures>> MeasureAsync(TeamSet teams);
}

/// <summary>What the topics of a team use.</summary>
/// <param name="Topics">Their number.</param>
/// <param name="Partitions">Their partitions.</param>
/// <param name="StoredBytes">The size of the leaders' logs.</param>
/// <param name="Unmeasured">The partitions whose leader has not reported its log.</param>
/// <param name="IsFull">Whether this silo refuses their new records.</param>
public sealed record TeamFigures(int Topics, int Partitions, long StoredBytes, int Unmeasured, bool IsFull);
