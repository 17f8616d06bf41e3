using System.Globalization;
using StreamCoord.Coordination.History;
using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.ZNodes;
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
    ServiceZNodeGuard guard,
    ZNodeOptions options
) : IUndoer
{
    private const string Undid = "Undid the deletion of";
    private const int DescribedMax = 10;

    public string Kind => SubjectKinds.ZNode;

    public string? Omission =>
        deletions.IsListCut ? "Not all deleted subtrees are listed. To find one, give a path that it had: 'streamcoord undo /PATH'." : null;

    public Task<IReadOnlyList<Mistake>> ListAsync(ZNodeCaller caller, CancellationToken stop) =>
        ListAsync(deletions.ListAsync, caller, stop);

    public Task<IReadOnlyList<Mistake>> SearchAsync(string sought, ZNodeCaller caller, CancellationToken stop) =>
        ListAsync(token => deletions.SearchAsync(QueryOf(sought), token), caller, stop);

    private static DeletionQuery QueryOf(string sought) =>
        sought is ['/', ..]
            ? new(Path: sought)
            : new(
                Number: long.TryParse(sought.AsSpan(1), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long number)
                    ? number
                    : -1
            );

    private async Task<IReadOnlyList<Mistake>> ListAsync(
        Func<CancellationToken, Task<DeletionRun[]>> list,
        ZNodeCaller caller,
        CancellationToken stop
    )
    {
        await tree.SyncAsync().WaitAsync(stop);
        HashSet<string?> undone = await ListUndoneAsync();
        DeletionRun[] runs = [.. (await list(stop)).Where(run => !undone.Contains(IdOf(run)) && inspector.MaySee(caller, run.Root))];
        IReadOnlyDictionary<Zxid, Origin>? authors =
            runs.Length == 0 ? null : await events.FindAuthorsAsync([.. runs.Select(run => run.Zxid)], runs.Min(run => run.FirstMs));
        return
        [
            .. runs.Select(run => new Mistake(
                IdOf(run),
                run.Root,
                $"Deleted {(run.IsPartial ? "children of" : "subtree")} {run.Root}",
                run.FirstMs,
                run.FirstMs + Math.Min(options.HistoryMs, 365 * TimeSpan.MillisecondsPerDay),
                authors?.GetValueOrDefault(run.Zxid)
            )),
        ];
    }

    public async Task<PreparedUndo> PrepareAsync(Mistake mistake, string? newName, ZNodeCaller caller, CancellationToken stop)
    {
        DeletionRun run = (await deletions.SearchAsync(QueryOf(mistake.Id), stop)).FirstOrDefault()
            ?? throw new OperationRefusedException(ErrorCode.InvalidRequest, $"The deletion {mistake.Id} has just expired.");
        SubtreeReplay replay = await deletions.ReplayAsync(run, mistake.SinceMs, stop);
        string root = newName ?? run.Root;
        WholeZNode[] znodes =
        [
            .. replay.Finish(caller, guard.Subtrees).Select(znode => znode with { Path = root + znode.Path[run.Root.Length..] }),
        ];
        (long count, long dataBytes, _, IReadOnlyList<string> existing, _) = await importer.MergeAsync(caller, znodes, isDryRun: true);
        if (count == 0)
        {
            throw new CopyRefusedException(ZNodeError.NodeExists, $"All these znodes exist in {root}. Give another path with --as.");
        }
        List<string> effects =
        [
            $"The subtree {root} gets back {count} znode(s) with {dataBytes} bytes of data. Ephemeral znodes do not return.",
        ];
        effects.AddRange(DescribeTimes(replay.ListTimesMs()));
        if (existing.Count > 0)
        {
            effects.Add($"These exist again and keep their newer data, unless you give another path with --as: {Name(existing)}.");
        }
        if (replay.Replaced.Count > 0)
        {
            effects.Add($"These were deleted more than once, and return as they were last. Check their history: {Name(replay.Replaced)}.");
        }
        return new(root, effects, async () =>
        {
            (_, _, _, IReadOnlyList<string> passed, _) = await importer.MergeAsync(caller, znodes, isDryRun: false);
            // The deletion stays listed while it has something that has not returned. The parent of deleted children never left.
            bool isWhole = root == run.Root && mistake.SinceMs is null && passed.All(path => run.IsPartial && path == root);
            ((IEventLog)events).Changed(Undid, Kind, root, after: isWhole ? mistake.Id : null);
        });
    }

    private static IEnumerable<string> DescribeTimes(IReadOnlyList<long> timesMs)
    {
        DeletionPause[] pauses = [.. DeletionPauses.Find(timesMs)];
        if (pauses is not [])
        {
            yield return $"They were deleted from {Show(timesMs[0])} to {Show(timesMs[^1])}, with pauses. "
                + "If the earlier ones were deleted on purpose, leave them out with 'streamcoord undo':";
        }
        foreach ((long endMs, long lengthMs, int count) in pauses)
        {
            yield return $"--since {Show(endMs)} brings back the {count} znode(s) that were deleted after a pause of {lengthMs} ms.";
        }
    }

    private static string Show(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private static string Name(IReadOnlyCollection<string> paths) =>
        string.Join(", ", paths.Take(DescribedMax)) + (paths.Count > DescribedMax ? $" and {paths.Count - DescribedMax} more" : "");

    private string IdOf(DeletionRun run) => $"{Kind[0]}{run.Number:x}";

    private async Task<HashSet<string?>> ListUndoneAsync() =>
        [
            .. (await events.ReadAsync(EventPartition.Changes))
                .Where(each => each.Kind == Kind && each.Text == Undid)
                .Select(each => each.After),
        ];
}
