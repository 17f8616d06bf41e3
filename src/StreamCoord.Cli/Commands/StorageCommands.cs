using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Silo.Data;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that end a conflict over the tier's folder or the backup target, and read a log's files.</summary>
internal static class StorageCommands
{
    private static readonly Argument<string> File = new("file")
    {
        Description = "A .log file in 'logs' or 'discarded' of a data directory.",
    };

    public static CommandGroup All() =>
        new(
            "storage",
            "Who owns the tier's folder and the backups, after a copy or a rollback, and what a file contains.",
            [
                (
                    new Command("take-over", "Make this cluster the owner. Stop the other cluster first.") { LossConfirmation.Yes },
                    TakeOverAsync
                ),
                (new Command("branch-off", "Leave them to the other cluster, and continue in new ones."), call =>
                    SendAsync(call, TierApi.BranchOff())
                ),
                (
                    new Command("print", "Print a file's records as JSON lines, which 'produce --json' reads. Needs no silo.") { File },
                    PrintAsync
                ),
            ]
        );

    private static async Task<int> PrintAsync(Invocation call)
    {
        try
        {
            SegmentPrinter.Print(call.Value(File), call.Out, call.Stop);
            return ExitCodes.Done;
        }
        catch (Exception failure)
            when (failure is InvalidDataException or FileNotFoundException or DirectoryNotFoundException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCodes.Refused, failure.Message);
        }
        finally
        {
            await call.Out.FlushAsync();
        }
    }

    private static async Task<int> TakeOverAsync(Invocation call)
    {
        await LossConfirmation.RequireAsync(
            call,
            "If another cluster uses the tier's folder or the backups, this one will delete objects and archives that it needs. "
                + "That begins at once, with the topics and records that were deleted here."
        );
        return await SendAsync(call, TierApi.TakeOver());
    }

    private static async Task<int> SendAsync(Invocation call, ApiRoute<OwnershipChange> route)
    {
        OwnershipChange done = await call.SendAsync(route);
        call.Print(done, done.Changes.DefaultIfEmpty("No other cluster has a claim. Nothing was changed."));
        return ExitCodes.Done;
    }
}
