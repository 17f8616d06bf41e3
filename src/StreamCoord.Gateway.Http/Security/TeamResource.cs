using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/teams</c>. Members see their own teams, and callers with Describe on the cluster see all. Thread-safe.</summary>
internal sealed class TeamResource(ISecurityStore store, ITeams teams)
{
    public async Task<Page<TeamSummary>> ListAsync(HttpContext context)
    {
        var query = ListQuery.Of(context);
        return query.Apply(
            await SummarizeAsync(store.Current.Acls.Teams.All.Where(team => MaySee(context, team.Name))),
            team => $"{team.Name} {team.Definition.Prefix}",
            ("name", team => team.Name),
            ("partitions", team => team.Use.Partitions),
            ("stored_bytes", team => team.Use.StoredBytes)
        );
    }

    public async Task<TeamSummary> GetAsync(HttpContext context)
    {
        string name = NameOf(context);
        if (!MaySee(context, name))
        {
            context.RequireCluster(AclOperation.Describe);
        }
        return store.Current.Acls.Teams.Find(name) is { } team
            ? (await SummarizeAsync([team]))[0]
            : throw new RequestException(GatewayErrors.NotFound($"There is no team '{name}'."));
    }

    public async Task PutAsync(HttpContext context)
    {
        bool isDryRun = RequestParameters.Choice(context, "dry_run", "false", "true") == "true";
        TeamDefinition wanted = await JsonBody.ReadAsync<TeamDefinition>(context);
        var team = new Team(
            NameOf(context),
            wanted.Prefix ?? throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'prefix'."))
        )
        {
            Subtree = wanted.Subtree,
            MaxPartitions = wanted.MaxPartitions,
            MaxRetentionMs = wanted.MaxRetentionMs,
            MaxStoredBytes = wanted.MaxStoredBytes,
        };
        Reply(context, await teams.SetAsync(team, isDryRun));
    }

    public async Task DeleteAsync(HttpContext context) => Reply(context, await teams.RemoveAsync(NameOf(context)));

    private static string NameOf(HttpContext context) =>
        RequestParameters.Route(context, "team") is var name && name.StartsWith(Role.Prefix, StringComparison.Ordinal)
            ? name[Role.Prefix.Length..]
            : name;

    private static bool MaySee(HttpContext context, string name) =>
        context.Features.Get<HttpCaller>()?.Requester.Has(Role.Prefix + name) == true || context.AllowsCluster(AclOperation.Describe);

    private static void Reply(HttpContext context, StoreOutcome outcome)
    {
        if (outcome.Error == ErrorCode.ResourceNotFound)
        {
            throw new RequestException(GatewayErrors.NotFound(outcome.Message!));
        }
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task<TeamSummary[]> SummarizeAsync(IEnumerable<Team> shown)
    {
        var some = new TeamSet(shown);
        IReadOnlyDictionary<string, TeamFigures> figures = await teams.MeasureAsync(some);
        ILookup<string, string> members = RoleResource.UsersByRole(store.Current.Acls);
        return
        [
            .. from team in some.All
            let use = figures[team.Name]
            select new TeamSummary(
                team.Name,
                new(team.Prefix, team.Subtree, team.MaxPartitions, team.MaxRetentionMs, team.MaxStoredBytes),
                [.. members[team.Principal].Order(StringComparer.Ordinal)],
                new(use.Topics, use.Partitions, use.StoredBytes, use.Unmeasured, use.IsFull)
            ),
        ];
    }
}
