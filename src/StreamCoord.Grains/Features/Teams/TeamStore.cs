using StreamCoord.Coordination;
using StreamCoord.Coordination.Acls;
using StreamCoord.Events;
using StreamCoord.Figures;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Security;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Teams;

/// <inheritdoc cref="ITeams"/>
internal sealed class TeamStore(
    ServiceTree tree,
    ICoordination znodes,
    TeamReader reader,
    SecurityFollower follower,
    ClusterVersion version,
    TeamSpace space,
    IClusterFigures figures,
    AuthorizationOptions authorization,
    ZNodeOptions options,
    IEventLog? events = null
) : ITeams
{
    private const int AttemptsMax = 20;

    /// <summary>The <see cref="ClusterVersion"/> that knows teams. An older silo would ignore their permissions and limits.</summary>
    private const int FirstVersion = 2;

    public Task<StoreOutcome> SetAsync(Team team, bool isDryRun) => ChangeAsync(team.Name, team, isDryRun);

    public Task<StoreOutcome> RemoveAsync(string name) => ChangeAsync(name, null, isDryRun: false);

    public async Task<IReadOnlyDictionary<string, TeamFigures>> MeasureAsync(TeamSet teams)
    {
        ILookup<string?, TopicFigures> topics = (teams.All is [] ? [] : (await figures.ReadAsync()).Topics.Values).ToLookup(topic =>
            teams.OfTopic(topic.Topic.Name)?.Name
        );
        return teams.All.ToDictionary(
            team => team.Name,
            team => new TeamFigures(
                topics[team.Name].Count(),
                topics[team.Name].Sum(topic => topic.Logs.Count),
                topics[team.Name].Sum(topic => topic.SizeBytes),
                topics[team.Name].Sum(topic => topic.Logs.Count(log => log is null)),
                space.IsFull(team)
            )
        );
    }

    private static string? Describe(Team? team) =>
        team is null
            ? null
            : RecordedEvent.Lines(
                new Dictionary<string, object?>
                {
                    ["prefix"] = team.Prefix,
                    ["subtree"] = team.Subtree,
                    ["max_partitions"] = team.MaxPartitions,
                    ["max_retention_ms"] = team.MaxRetentionMs,
                    ["max_stored_bytes"] = team.MaxStoredBytes,
                }.Where(setting => setting.Value is not null)
            );

    private async Task<StoreOutcome> ChangeAsync(string name, Team? wanted, bool isDryRun)
    {
        try
        {
            for (int attempt = 0; attempt < AttemptsMax; attempt++)
            {
                if (await TryChangeAsync(await reader.ReadLatestAsync(), name, wanted, isDryRun) is { } outcome)
                {
                    await follower.ReadTeamsAsync();
                    return outcome;
                }
            }
            return StoreOutcome.Refused(ErrorCode.RequestTimedOut, "Too many concurrent changes to teams. Try again.");
        }
        catch (OperationRefusedException refusal)
        {
            return StoreOutcome.Refused(refusal.Error, refusal.Message);
        }
    }

    // Returns null after a concurrent change.
    private async Task<StoreOutcome?> TryChangeAsync(StoredTeams stored, string name, Team? wanted, bool isDryRun)
    {
        if (stored.Teams is not { } teams)
        {
            return StoreOutcome.Refused(ErrorCode.UnknownServerError, TeamReader.Unreadable);
        }
        Team? present = teams.Find(name);
        if (present == wanted)
        {
            return wanted is null ? StoreOutcome.Refused(ErrorCode.ResourceNotFound, $"There is no team '{name}'.") : StoreOutcome.Done;
        }
        if (wanted is not null && (teams.Check(wanted) ?? CheckPrefix(wanted) ?? await CheckSubtreeAsync(wanted, present)) is { } problem)
        {
            return StoreOutcome.Refused(ErrorCode.InvalidRequest, problem);
        }
        if (isDryRun)
        {
            return StoreOutcome.Done;
        }
        await version.RequireAsync(FirstVersion, "A team");
        byte[] data = TeamsNode.Write(teams.With(name, wanted));
        WriteOperation write = stored.Version.Exists
            ? new SetDataOperation(TeamsNode.Path, data)
            : new CreateOperation(TeamsNode.Path, data, AclEntry.ReadOnly);
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, stored.Version.Guard(TeamsNode.Path, write));
        if (reply.IsOk)
        {
            string action =
                present is null ? "Created"
                : wanted is null ? "Deleted"
                : "Changed";
            events?.Changed(action, SubjectKinds.Team, name, Describe(present), Describe(wanted));
        }
        return reply.Error switch
        {
            ZNodeError.Ok => StoreOutcome.Done,
            ZNodeError.BadVersion or ZNodeError.NodeExists or ZNodeError.NoNode => null,
            ZNodeError.BadArguments => StoreOutcome.Refused(ErrorCode.InvalidRequest, $"There are too many teams. {reply.Message}"),
            _ => StoreOutcome.Refused(ErrorCode.UnknownServerError, $"The teams could not be written: {reply.Error}: {reply.Message}"),
        };
    }

    private string? CheckPrefix(Team team) =>
        new TeamSet([team]).OfTopic(authorization.SchemaTopic) is null
            ? null
            : $"The prefix '{team.Prefix}' includes '{authorization.SchemaTopic}', the schema registry's topic. Choose another.";

    // Znodes name their owner themselves, so those that exist would stay open to their former users.
    private async Task<string?> CheckSubtreeAsync(Team team, Team? present)
    {
        if (team.Subtree is not { } path || path == present?.Subtree)
        {
            return null;
        }
        if (ZNodePath.Check(path) is { } problem)
        {
            return problem;
        }
        if (PathUses.Of(path, options.ServiceRoot) != PathUse.Free)
        {
            return $"The service uses {path}. Choose another subtree.";
        }
        ZNodeReply found = await znodes.RequestAsync(ZNodeCaller.Service, new GetAclOperation(path));
        string owner = ProblemKind.Escape($"sasl:{SubtreeOwners.Prefix}{team.Principal}:cdrwa");
        return !authorization.HasSubtreeOwners || found.Error == ZNodeError.NoNode || SubtreeOwners.NameIn(found.Acl) == team.Principal
                ? null
            : found.IsOk
                ? $"{path} exists, and does not belong to the team. To hand it over, which replaces its ACLs, first run: "
                    + $"streamcoord znodes setAcl -R {ProblemKind.Escape(path)} {owner}"
            : $"{path} could not be read: {found.Error}: {found.Message}";
    }
}
