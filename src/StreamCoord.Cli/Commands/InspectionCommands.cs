using System.CommandLine;
using System.Globalization;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands that print what the console's pages list.</summary>
internal static class InspectionCommands
{
    private static readonly Option<string?> Filter = new("--filter") { Description = "Only entries that contain this text." };
    private static readonly Option<string?> Kind = new("--kind") { Description = "Only this kind of subject, such as topic or acl." };
    private static readonly Option<int?> Limit = Flags.Limit<int>("The number of entries: 1 to 1000, default 50.");
    private static readonly Option<int?> Skip = new("--skip") { Description = "The number of entries to skip." };
    private static readonly Argument<string> Text = new("text") { Description = "A part of the name." };
    private static readonly Option<string?> Topic = new("--topic") { Description = "The figures of this topic." };
    private static readonly Option<string?> Group = new("--group") { Description = "The figures of this group." };
    private static readonly Option<string?> Mirror = new("--mirror") { Description = "The figures of this mirror." };
    private static readonly Option<bool> Tier = new("--tier") { Description = "The figures of tiered storage." };
    private static readonly Option<string?> Range = new("--range") { Description = "hour (the default) or week." };

    public static CommandGroup All() =>
        new(
            null,
            "",
            [
                (new Command("changes", "List who changed what, newest first.") { Filter, Kind, Limit, Skip }, call =>
                    ListAsync(call, ClusterApi.Changes(call.Value(Kind)), Lines)
                ),
                (new Command("locks", "List locks with their holders and waiters.") { Filter, Limit, Skip }, call =>
                    ListAsync(call, SessionApi.Locks(), Lines)
                ),
                (new Command("find", "Find topics, groups, subjects, sessions and znodes by name.") { Text, Limit, Skip }, call =>
                    ListAsync(call, ClusterApi.Names().With(filter: call.Value(Text)), found => [$"{found.Kind} {found.Name}"])
                ),
                (
                    new Command("decisions", "List rebalances, elections and ended sessions with their reasons.")
                    {
                        Filter,
                        Kind,
                        Limit,
                        Skip,
                    },
                    call =>
                        ListAsync(call, ClusterApi.Decisions(call.Value(Kind)), made =>
                            [$"{ModelOutput.Time(made.Timestamp)} {made.Subject.Kind} {made.Subject.Name}: {made.Message}"]
                        )
                ),
                (new Command("problems", "List what needs attention. Exits with 1 if the list may be incomplete."), ListProblemsAsync),
                (
                    new Command("figures", "Print rates, sizes or lag over time, as CSV.") { Topic, Group, Mirror, Tier, Range },
                    FiguresAsync
                ),
            ]
        );

    public static (Command, CommandLine.CommandAction)[] OfZNodes(Argument<string> path) =>
        [
            (new Command("find", "Find paths below a znode.") { path, Filter, Limit, Skip }, call =>
                ListAsync(call, ZNodeApi.Search(call.Value(path)), znode => [znode.Path])
            ),
            (new Command("watchers", "List the sessions that watch a znode.") { path, Filter, Limit, Skip }, call =>
                ListAsync(call, ZNodeApi.Watchers(call.Value(path)), each => [$"{each.Session} {each.Address} {each.Kind}"])
            ),
        ];

    // An entry without a kind counts the problems that are not shown.
    private static Task<int> ListProblemsAsync(Invocation call) =>
        call.ShowAsync(
            ClusterApi.Overview(),
            overview => overview.Problems.Select(problem => problem.Describe()).DefaultIfEmpty("All is well."),
            overview => !overview.Problems.Any(problem => problem.Kind is null or "silo-silent" or "coordinator-unread")
        );

    private static async Task<int> FiguresAsync(Invocation call)
    {
        (string? topic, string? group, string? mirror) = (call.Value(Topic), call.Value(Group), call.Value(Mirror));
        bool[] subjects = [topic is not null, group is not null, mirror is not null, call.Value(Tier)];
        if (subjects.Count(isGiven => isGiven) > 1)
        {
            throw CliException.Usage("Specify only one of --topic, --group, --mirror and --tier.");
        }
        return await call.ShowAsync(ClusterApi.Series(topic, group, mirror, call.Value(Tier), call.Value(Range)), Lines);
    }

    private static IEnumerable<string> Lines(Series series) =>
        series
            .Timestamps.Select(
                (time, i) =>
                    string.Join(
                        ',',
                        [
                            ModelOutput.Time(time),
                            .. series.Values.Values.Select(values => values[i]?.ToString(CultureInfo.InvariantCulture)),
                        ]
                    )
            )
            .Prepend(string.Join(',', ["time", .. series.Values.Keys]));

    private static Task<int> ListAsync<T>(Invocation call, PagedRoute<T> route, Func<T, IEnumerable<string>> lines) =>
        call.ShowAsync(route.With(call.Value(Filter), offset: call.Value(Skip), limit: call.Value(Limit)), page =>
            page.Items.SelectMany(lines).Concat(page.Items.Count < page.Total ? [$"{page.Items.Count} of {page.Total} are shown."] : [])
        );

    private static IEnumerable<string> Lines(Change change) =>
        [
            $"{ModelOutput.Time(change.Timestamp)} {change.Action} {change.Subject.Kind} {change.Subject.Name}"
                + ModelOutput.By(change.Actor),
            .. ModelOutput.Lines(change.Before).Select(line => $"  {(ModelOutput.Lines(change.After).Contains(line) ? ' ' : '-')} {line}"),
            .. ModelOutput.Lines(change.After).Except(ModelOutput.Lines(change.Before)).Select(line => $"  + {line}"),
        ];

    private static IEnumerable<string> Lines(LockSummary held) =>
        [
            $"{held.Path} ({held.Recipe}, {held.Waiting} waiting)",
            .. held.Holders.Select(client => Line("holds", client)),
            .. held.Waiters.Select(client => Line("waits", client)),
        ];

    private static string Line(string role, Contender client) =>
        $"  {role} since {ModelOutput.Time(client.Since)}: {client.Session} {client.Address} {client.Identifier}";
}
