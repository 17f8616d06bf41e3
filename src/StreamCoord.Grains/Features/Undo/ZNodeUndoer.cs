using StreamCoord.Coordination.History;
using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Undo;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Undo;

/// <summary>Lets deleted subtrees return. They are written as an import, so clients see all their znodes or none.</summary>
internal sealed class ZNodeUndoer(
    ZNodeDeletions deletions,
    TreeImporter importer,
    ICoordination tree,
    ITreeInspector inspector,
    EventLog events,
    ZNodeOptions options
) : IUndoer
{
    private const int DescribedMax = 10;

    public string Kind => SubjectKinds.ZNode;

    public async Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop)
    {
        await tree.SyncAsync().WaitAsync(stop);
        DeletionRun[] runs = [.. (await deletions.ListAsync(stop)).Where(run => !HasReturned(run) && inspector.MaySee(caller, run.Root))];
        IReadOnlyDictionary<Zxid, Origin>? authors =
            runs.Length == 0 ? null : await events.FindAuthorsAsync([.. runs.Select(run => run.Zxid)], runs.Min(run => run.FirstMs));
        return
        [
            .. runs.Select(run => new Mistake(
                IdOf(run),
                run.Root,
                $"Deleted subtree {run.Root}",
                run.FirstMs,
                run.FirstMs + Math.Min(options.HistoryMs, 365 * TimeSpan.MillisecondsPerDay),
                authors?.GetValueOrDefault(run.Zxid)
            )),
        ];
    }

    public async Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop)
    {
        DeletionRun run = Array.Find(await deletions.ListAsync(stop), each => IdOf(each) == mistake.Id)
            ?? throw new OperationRefusedException(ErrorCode.InvalidRequest, $"The deletion {mistake.Id} has just expired.");
        IReadOnlyList<WholeZNode> znodes = await deletions.ReplayAsync(run, caller, stop);
        (long count, long dataBytes, _, IReadOnlyList<string> existing, _) = await importer.MergeAsync(caller, znodes, isDryRun: true);
        if (count == 0)
        {
            throw new CopyRefusedException(
                ZNodeError.NodeExists,
                $"All znodes of {run.Root} exist again. To get the old ones, delete them first."
            );
        }
        List<string> effects =
        [
            $"The subtree {run.Root} gets back {count} znode(s) with {dataBytes} bytes of data. Ephemeral znodes do not return.",
        ];
        if (existing.Count > 0)
        {
            effects.Add(
                $"{existing.Count} znode(s) exist again, and keep their newer data and ACL: "
                    + $"{string.Join(", ", existing.Take(DescribedMax))}{(existing.Count > DescribedMax ? " and others" : "")}."
            );
        }
        return new(run.Root, effects, async () =>
        {
            await importer.MergeAsync(caller, znodes, isDryRun: false);
            ((IEventLog)events).Changed("Undid the deletion of", Kind, run.Root);
        });
    }

    private string IdOf(DeletionRun run) => $"{Kind[0]}{run.Last.Value:x}";

    // A znode returns with its czxid.
    private bool HasReturned(DeletionRun run) => inspector.FindStat(ZNodeCaller.Service, run.Root)?.Czxid < run.Zxid;
}
