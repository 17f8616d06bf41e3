using System.Net.Http.Headers;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZooKeeper.Files;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.ZNodes;

/// <summary>Imports the znodes in ZooKeeper's files, and reports what stays behind.</summary>
internal sealed class ExactImport(Invocation call, SubtreeMove move, bool isDryRun)
{
    private const int ListedMax = 20;

    /// <summary>Returns false if znodes were left out that no client creates again.</summary>
    public async Task<bool> RunAsync(string dataDirectory, string? logDirectory)
    {
        var progress = new ProgressLine(call.Terminal);
        try
        {
            progress.Show($"Reading {dataDirectory}");
            StoredState state = await DataDirectory.ReadAsync(dataDirectory, logDirectory, call.Stop);
            var selection = StoredSelection.Of(state.ZNodes, move);
            ZNodeImportResult result = await SendAsync(call, selection.ZNodes, state.Zxid, isDryRun, progress);
            Print(state, selection, result);
            return result.Reserved.Count == 0;
        }
        finally
        {
            progress.Clear();
        }
    }

    /// <summary>Imports znodes, each before its children, and erases the progress afterwards.</summary>
    public static async Task<ZNodeImportResult> SendAsync(
        Invocation call,
        IReadOnlyList<WholeZNode> znodes,
        Zxid zxid,
        bool isDryRun,
        ProgressLine progress
    )
    {
        using var body = new ZNodeContent(znodes, sent => progress.Show($"Sent {sent} of {znodes.Count} znodes"));
        body.Headers.ContentType = new MediaTypeHeaderValue("application/x-ndjson");
        // A refused login then arrives before the upload, instead of breaking it.
        call.Gateway.Headers.ExpectContinue = true;
        try
        {
            return await call.SendAsync(ZNodeApi.Import(zxid.ToString(), znodes.Count, isDryRun), body);
        }
        finally
        {
            progress.Clear();
        }
    }

    private void Print(StoredState state, StoredSelection selection, ZNodeImportResult result)
    {
        string[] warnings = [.. state.Warnings, .. selection.Warnings];
        var summary = new
        {
            result.Znodes,
            result.DataBytes,
            SourceZxid = state.Zxid.ToString(),
            result.Zxid,
            state.Snapshot,
            state.Replayed,
            EphemeralsLeftOut = selection.Ephemerals.Count,
            selection.Ephemerals,
            result.Reserved,
            result.Shared,
            Warnings = warnings,
            DryRun = isDryRun,
        };
        call.Print(summary, () =>
        {
            call.Out.WriteLine(
                $"{(isDryRun ? "Would import" : "Imported")} {Counted.Of(result.Znodes, "znode")} "
                    + $"with {Counted.Of(result.DataBytes, "byte")} of data, as of ZooKeeper's zxid {state.Zxid}."
            );
            PrintList("Left out, because they are ephemeral. Their clients create them again:", selection.Ephemerals);
            PrintList(
                "Left out, because StreamCoord uses these paths. If an application needs them, give it a chroot with --to:",
                result.Reserved
            );
            PrintList("These exist here, and keep their own data and ACL:", result.Shared);
            PrintList("Warnings:", warnings);
        });
    }

    private void PrintList(string heading, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
        {
            call.Out.WriteLine(string.Join($"{call.Out.NewLine}  ", [heading, .. lines.Take(ListedMax)]));
        }
        if (lines.Count > ListedMax)
        {
            call.Out.WriteLine($"  and {lines.Count - ListedMax} more, which -o json lists");
        }
    }
}
