using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Configuration;

namespace StreamCoord.Cli.Apply;

/// <summary>Teams. An entry is a team's whole definition, so a limit that it leaves out is removed.</summary>
internal sealed class TeamSection(Target target, RoleSection roles) : Section<TeamDefinition, TeamSummary>(target, "teams", "team")
{
    public override void Read(YamlValue content)
    {
        foreach (YamlValue team in content.Entries())
        {
            YamlFields fields = team.Fields("prefix", "subtree", "users", "max_partitions", "max_retention", "max_stored");
            var wanted = new TeamDefinition(
                fields.Required("prefix").Text(),
                fields["subtree"]?.Text(),
                (int?)LimitOf(fields["max_partitions"])?.Number(int.MaxValue, min: 0),
                LimitOf(fields["max_retention"]) is { } retention
                    ? Units.TryParseDurationMs(retention.Text()) ?? throw retention.Refuse($"'{retention.Key}' needs a unit, as in 30d.")
                    : null,
                LimitOf(fields["max_stored"])?.Number(min: 0, unit: "bytes")
            );
            Add(team.Key, wanted, team);
            if (fields["users"] is { } users)
            {
                roles.Assign(team, users);
            }
        }
    }

    /// <summary>The definitions that are in force when topics are applied, of the teams that the caller may see.</summary>
    public async Task<IEnumerable<KeyValuePair<string, TeamDefinition>>> ListAfterwardsAsync() =>
        (await FindAsync([])).Select(team => KeyValuePair.Create(team.Key, Lists(team.Key) ? WantedOf(team.Key) : team.Value.Definition));

    public override async Task<JsonNode> ExportAsync() =>
        new JsonObject(
            (await FindAsync([]))
                .OrderBy(team => team.Key, StringComparer.Ordinal)
                .Select(team => KeyValuePair.Create(team.Key, (JsonNode?)Settings.Export(ValuesOf(team.Value.Definition))))
        );

    protected override async Task<IReadOnlyDictionary<string, TeamSummary>> FindAsync(IReadOnlyList<string> names) =>
        (await Call.ListAllAsync(TeamApi.List())).ToDictionary(team => team.Name);

    // A team can be above its limits, and its export must still apply to an empty cluster. So a new team gets them last.
    protected override async Task<Step> CreateAsync(string name, TeamDefinition wanted)
    {
        Step whole = await PlanAsync(StepKind.Create, name, wanted, Settings.Describe(ValuesOf(wanted)));
        var unlimited = new TeamDefinition(wanted.Prefix, wanted.Subtree);
        return wanted == unlimited
            ? whole
            : new Step(whole.Kind, whole.Details, () => Call.SendAsync(TeamApi.Set(name), ApiClient.Json(unlimited)))
            {
                Lane = Key,
                Finish = whole.Run,
            };
    }

    protected override async Task<Step?> ChangeAsync(string name, TeamDefinition wanted, TeamSummary present) =>
        Settings.Compare(ValuesOf(present.Definition), ValuesOf(wanted)) is { Count: > 0 } changes
            ? await PlanAsync(StepKind.Change, name, wanted, Settings.Describe(ValuesOf(present.Definition), changes))
            : null;

    protected override async Task<Step> DeleteAsync(string name, TeamSummary present)
    {
        await Target.RequireAsync("ALTER");
        return new Step(StepKind.Delete, [], () => Call.SendAsync(TeamApi.Remove(name)))
        {
            Remarks = ["This ends its permissions and limits. Its topics and znodes stay."],
            Lane = Key,
        };
    }

    private static YamlValue? LimitOf(YamlValue? value) => value?.Text() == "none" ? null : value;

    private static string DurationOf(long ms) =>
        Units.Shorten(".ms", $"{ms}") is var text && text != $"{ms}"
            ? text
            : string.Create(CultureInfo.InvariantCulture, $"{ms / 1_000m}s");

    private static Dictionary<string, string> ValuesOf(TeamDefinition team) =>
        new Dictionary<string, string?>
        {
            ["prefix"] = team.Prefix,
            ["subtree"] = team.Subtree,
            ["max_partitions"] = team.MaxPartitions?.ToString(CultureInfo.InvariantCulture),
            ["max_retention"] = team.MaxRetentionMs is { } ms ? DurationOf(ms) : null,
            ["max_stored"] = team.MaxStoredBytes is { } bytes ? Units.Shorten(".bytes", $"{bytes}") : null,
        }
            .Where(each => each.Value is not null)
            .ToDictionary(each => each.Key, each => each.Value!);

    // All teams are stored in one znode, so their steps share a lane.
    private async Task<Step> PlanAsync(StepKind kind, string name, TeamDefinition wanted, IEnumerable<string> details)
    {
        await Call.SendAsync(TeamApi.Set(name, dryRun: true), ApiClient.Json(wanted));
        return new Step(kind, [.. details], () => Call.SendAsync(TeamApi.Set(name), ApiClient.Json(wanted))) { Lane = Key };
    }
}
