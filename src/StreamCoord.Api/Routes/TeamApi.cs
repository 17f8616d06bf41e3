using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Teams. A team's members are those of the role with its name, and <see cref="AccessApi"/> has roles and quotas.</summary>
internal static class TeamApi
{
    /// <summary>All teams for a caller with Describe on the cluster, and otherwise the caller's own.</summary>
    public static PagedRoute<TeamSummary> List() => new(Get, "/v1/teams");

    public static ApiRoute<TeamSummary> Describe(string team) => new(Get, $"/v1/teams/{team}");

    /// <summary>Creates a team, or replaces its <see cref="TeamDefinition"/>, which is the body. Idempotent.</summary>
    public static ApiRoute Set(string team, bool dryRun = false) => new(Put, $"/v1/teams/{team}", ("dry_run", dryRun));

    /// <summary>Ends a team's permissions and limits. Its topics, znodes and role assignments stay.</summary>
    public static ApiRoute Remove(string team) => new(Delete, $"/v1/teams/{team}");
}
