using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands that list and restore the earlier versions of a znode.</summary>
internal static class ZNodeHistoryCommands
{
    private static readonly Argument<string> Path = new("path") { Description = "The path, also of a deleted znode." };
    private static readonly Argument<string> Transaction = new("zxid") { Description = "The zxid of a version in the history." };
    private static readonly Option<string?> Since = new("--since") { Description = "An age such as 2d, or a time. Default: 24h." };
    private static readonly Option<int?> Version = new("-v", "--version") { Description = "Only if the znode has this version." };

    public static IEnumerable<(Command, CommandLine.CommandAction)> All() =>
        [
            (new Command("history", "List the versions of a znode, newest first.") { Path, Since }, HistoryAsync),
            (new Command("restore", "Restore an earlier version of a znode.") { Path, Transaction, Version }, RestoreAsync),
        ];

    private static Task<int> HistoryAsync(Invocation call) =>
        call.ShowAsync(
            ZNodeApi.History(
                call.Value(Path),
                call.Value(Since) is { } since ? call.TimeOf(since).Replace("earliest", "0", StringComparison.Ordinal) : null
            ),
            history =>
                history.Versions.SelectMany(Lines).Concat(history.IsComplete ? [] : ["Some versions of this period are not listed."]),
            history => history.IsComplete
        );

    private static IEnumerable<string> Lines(ZNodeVersion version) =>
        [
            $"{version.Zxid} {ModelOutput.Time(version.Timestamp)} version {version.Version} {version.Change}"
                + ModelOutput.By(version.Actor),
            .. ModelOutput
                .Lines(
                    version.Data is { Text: null } or { IsCut: true }
                        ? $"({Counted.Of(version.Data.SizeBytes, "byte")})"
                        : version.Data?.Text
                )
                .Select(line => $"  {line}"),
        ];

    private static async Task<int> RestoreAsync(Invocation call)
    {
        (string path, string zxid) = (call.Value(Path), call.Value(Transaction));
        ZNodeDetail? current = await call.FindAsync(ZNodeApi.Describe(path));
        int? version = call.Value(Version) ?? current?.Summary.Version;
        await call.SendAsync(ZNodeApi.Restore(path, zxid, version));
        call.Print(new JsonObject { ["path"] = path, ["restored"] = zxid }, $"Restored {path} to its data at {zxid}.");
        return ExitCodes.Done;
    }
}
