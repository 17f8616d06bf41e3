using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands that list changes and locks.</summary>
internal static class InspectionCommands
{
    private static readonly Option<string?> Filter = new("--filter") { Description = "Only entries that contain this text." };
    private static readonly Option<string?> Kind = new("--kind") { Description = "Only this kind of subject, such as topic or acl." };
    private static readonly Option<int?> Limit = new("--limit") { Description = "The number of entries: 1 to 1000, default 50." };
    private static readonly Option<int?> Skip = new("--skip") { Description = "The number of entries to skip." };

    public static CommandGroup All() =>
        new(
            null,
            "",
            [
                (new Command("changes", "List who changed what, newest first.") { Filter, Kind, Limit, Skip }, call =>
                    ListAsync<Change>(call, ApiClient.Query("/v1/changes", ("kind", call.Value(Kind))), Lines)
                ),
                (new Command("locks", "List locks with their holders and waiters.") { Filter, Limit, Skip }, call =>
                    ListAsync<LockSummary>(call, "/v1/locks", Lines)
                ),
            ]
        );

    private static Task<int> ListAsync<T>(Invocation call, string path, Func<T, IEnumerable<string>> lines) =>
        call.ShowAsync<Page<T>>(
            ApiClient.Query(path, ("filter", call.Value(Filter)), ("limit", call.Value(Limit)), ("offset", call.Value(Skip))),
            page =>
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
