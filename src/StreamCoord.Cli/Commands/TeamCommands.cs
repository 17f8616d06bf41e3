using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Configuration;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord teams</c>.</summary>
internal static class TeamCommands
{
    private const string None = "none";

    private static readonly Argument<string> Name = new("team") { Description = "The team, whose members have the role of this name." };
    private static readonly Option<string?> Prefix = new("--prefix")
    {
        Description = "How its topics, groups, queues, transactional ids and subjects begin. A new team needs it.",
    };
    private static readonly Option<string?> Subtree = new("--subtree") { Description = $"Its top-level znode, or {None}." };
    private static readonly Option<string?> Partitions = new("--max-partitions")
    {
        Description = $"The most partitions of all its topics, or {None}.",
        HelpName = "number",
    };
    private static readonly Option<string?> Retention = new("--max-retention")
    {
        Description = $"The longest retention of a topic, such as 30d, or {None}.",
        HelpName = "duration",
    };
    private static readonly Option<string?> Stored = new("--max-stored")
    {
        Description = $"The size of its topics at which records are refused, such as 100GB, or {None}.",
        HelpName = "size",
    };

    public static CommandGroup All() =>
        new(
            "teams",
            "Roles that own the names with a prefix, within limits.",
            [
                (new Command("list", "List the teams, and what they use."), ListAsync),
                (new Command("describe", "Show a team's members, limits and use.") { Name }, call =>
                    call.ShowAsync(TeamApi.Describe(call.Value(Name)), Describe)
                ),
                (
                    new Command("set", "Create a team, or change what you name.") { Name, Prefix, Subtree, Partitions, Retention, Stored },
                    SetAsync
                ),
                (new Command("delete", "End a team's permissions and limits. Its topics and znodes stay.") { Name }, DeleteAsync),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        List<TeamSummary> teams = await call.ListAllAsync(TeamApi.List());
        var columns = new Columns("TEAM", "PREFIX", "SUBTREE", "MEMBERS", "TOPICS", "PARTITIONS", "STORED");
        foreach (TeamSummary team in teams)
        {
            (string name, TeamDefinition owned, IReadOnlyList<string> members, TeamUse use) = team;
            columns.Add(
                name,
                owned.Prefix,
                owned.Subtree ?? "-",
                members.Count,
                use.Topics,
                team.DescribePartitions(),
                team.DescribeStored()
            );
        }
        call.Print(teams, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static IEnumerable<string> Describe(TeamSummary team) =>
        [
            $"Team:        {team.Name}",
            $"Prefix:      {team.Definition.Prefix}",
            $"Subtree:     {team.Definition.Subtree ?? "-"}",
            $"Members:     {string.Join(", ", team.Members.DefaultIfEmpty("-"))}",
            $"Topics:      {team.Use.Topics}",
            $"Partitions:  {team.DescribePartitions()}",
            $"Stored:      {team.DescribeStored()}",
            $"Retention:   {team.DescribeRetention()}",
        ];

    private static async Task<int> SetAsync(Invocation call)
    {
        string name = call.Value(Name);
        Func<long?, long?> partitions = ReadLimit(call, Partitions, "a whole number", text =>
            int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int count) ? count : null
        );
        Func<long?, long?> retentionMs = ReadLimit(call, Retention, "a duration such as 12h or 30d", Units.TryParseDurationMs);
        Func<long?, long?> storedBytes = ReadLimit(call, Stored, "a size such as 500MB or 1TiB", Units.TryParseSizeBytes);
        TeamDefinition? present = (await call.FindAsync(TeamApi.Describe(name)))?.Definition;
        var wanted = new TeamDefinition(
            call.Value(Prefix) ?? present?.Prefix ?? throw CliException.Usage($"A new team needs {Prefix.Name}."),
            call.Value(Subtree) is None ? null : call.Value(Subtree) ?? present?.Subtree,
            (int?)partitions(present?.MaxPartitions),
            retentionMs(present?.MaxRetentionMs),
            storedBytes(present?.MaxStoredBytes)
        );
        await call.SendAsync(TeamApi.Set(name), ApiClient.Json(wanted));
        call.Print(
            wanted,
            present is null ? $"Created the team {name}. Add members with 'streamcoord roles assign'." : $"Set the team {name}."
        );
        return ExitCodes.Done;
    }

    private static async Task<int> DeleteAsync(Invocation call)
    {
        string name = call.Value(Name);
        await call.SendAsync(TeamApi.Remove(name));
        call.Print(new JsonObject { ["deleted"] = name }, $"Deleted the team {name}. Its topics and znodes stay.");
        return ExitCodes.Done;
    }

    // Returns what the option makes of the present limit.
    private static Func<long?, long?> ReadLimit(Invocation call, Option<string?> option, string expected, Func<string, long?> parse) =>
        call.Value(option) switch
        {
            null => present => present,
            None => _ => null,
            var text when parse(text) is { } limit => _ => limit,
            var text => throw CliException.Usage($"'{text}' for {option.Name} is not {expected}, or {None}."),
        };
}
