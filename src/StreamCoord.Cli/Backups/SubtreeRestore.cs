using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Coordination;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Recovery;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.Backups;

/// <summary>Copies one subtree of znodes from an archive into the running cluster, as an import: all or nothing. Used once.</summary>
internal sealed class SubtreeRestore(Invocation call, SourceArchive archive, SubtreeMove move)
{
    /// <summary>The default of <c>znodes import</c>. Each step is a creation and a deletion.</summary>
    private const int SequenceStepsMax = 1_000_000;

    private readonly ArchivedTree _tree = new(path => move.Covers(path) || ZNodePath.IsBelow(move.From, path), SourceArchive.ZNodeBytesMax);

    public async Task RunAsync()
    {
        BackupManifest backup = await archive.VerifyAsync(_tree.Take);
        var zxid = new Zxid(backup.Zxid);
        List<WholeZNode> znodes = SubtreeSelection.Of(_tree.ByPath.Values, _tree.Service, move);
        if (znodes is [])
        {
            throw new CliException(
                ExitCodes.Refused,
                $"{archive.Name} has nothing to restore at {move.From}: the path did not exist, was ephemeral or is the service's. "
                    + "Check --path, or name an older archive from 'streamcoord backups list'."
            );
        }
        if (move.From == move.To && move.From != ZNodePath.Root)
        {
            await AttachAsync(znodes, zxid);
        }
        // Another path has issued no numbers.
        if (move.From == move.To)
        {
            var kept = new LeaderEpoch((int)(backup.Zxid >> 32));
            LeaderEpoch next = LostHistory.EpochAfter(kept, backup.TakenAt, call.Terminal.Time.GetUtcNow());
            znodes = SubtreeSelection.SkipSequenceNumbers(znodes, LostHistory.SkippedSequenceNumbers(kept, next));
        }
        Print(znodes, await ImportAsync(znodes, zxid, isDryRun: false));
    }

    // Missing ancestors come from the backup too. New ones would have an open ACL, and would repeat sequence numbers.
    private async Task AttachAsync(List<WholeZNode> znodes, Zxid zxid)
    {
        foreach (WholeZNode ancestor in SubtreeSelection.LineOf(move.From).Skip(1).Select(path => _tree.ByPath[path]))
        {
            if ((await call.FindAsync(ZNodeApi.Stat(ancestor.Path, sync: true)))?.Stat is { } stat)
            {
                await EnsureSequenceAsync(ancestor, StatArithmetic.ChildrenCreated(stat.Cversion, stat.NumChildren), znodes[0], zxid);
                return;
            }
            znodes.Insert(0, ancestor);
        }
    }

    // A parent that was created again counts from 0. Its sequential creations would fail forever once they reached the restored child.
    private async Task EnsureSequenceAsync(WholeZNode parent, int next, WholeZNode child, Zxid zxid)
    {
        int number = SequencePlan.NumberOf(child.Path);
        if (number < next || number >= parent.ChildrenCreated)
        {
            return;
        }
        if (number - next > SequenceStepsMax)
        {
            throw new CliException(
                ExitCodes.Refused,
                $"The sequence counter of {parent.Path} is too far below {child.Path}. Nothing was restored. "
                    + "Restore the whole parent, or choose another name with --as."
            );
        }
        await ImportAsync([child], zxid, isDryRun: true);
        await new SequenceRaise(call, parent.Path).RunAsync(number);
    }

    private Task<ZNodeImportResult> ImportAsync(List<WholeZNode> znodes, Zxid zxid, bool isDryRun) =>
        ExactImport.SendAsync(call, znodes, zxid, isDryRun, new ProgressLine(call.Terminal));

    private void Print(List<WholeZNode> znodes, ZNodeImportResult result)
    {
        int expiring = znodes.Count(znode => znode.Owner != 0);
        List<string> lines =
        [
            $"Restored {Counted.Of(result.Znodes, "znode")} at {move.To} from {archive.Name}.",
            .. result.Shared.Select(path => $"{path} exists here, and keeps its own data and ACL."),
            .. result.Reserved.Select(path => $"{path} was left out, because this cluster uses the path. Restore it elsewhere with --as."),
        ];
        if (expiring > 0)
        {
            lines.Add($"Containers and znodes with a TTL ({expiring}) expire as usual, which may be at once.");
        }
        call.Print(
            new
            {
                archive.Name,
                Path = move.To,
                result.Znodes,
                result.DataBytes,
                result.Shared,
                result.Reserved,
                Expiring = expiring,
            },
            lines
        );
    }
}
