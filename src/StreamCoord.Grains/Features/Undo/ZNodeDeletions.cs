using StreamCoord.Clocks;
using StreamCoord.Coordination;
using StreamCoord.Coordination.History;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Undo;

/// <summary>Reads recursive deletions from the tree's log. Each listing continues where the last has stopped. Thread-safe.</summary>
internal sealed class ZNodeDeletions(TreeFeed feed, TreeLog log, ZNodeOptions options, TimeProvider time) : IDisposable
{
    private const int ReadBytesMax = 256 * 1024;
    private const int ListedMax = 1_000;

    // Scans take turns, so that together they use one core. Also guards the fields below.
    private readonly SemaphoreSlim _turn = new(1, 1);

    private readonly Scan _all = new(new DeletionQuery(), options.ServiceRoot);

    // The last search. It may take longer than a request waits, so the next request continues it.
    private Scan? _search;

    // The time of the last compacted batch that a listing has met. A deletion that seems to begin soon after may have begun before it.
    private long? _cutMs;

    private static long SubtreeBytesMax => Math.Min(256L << 20, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    public void Dispose() => _turn.Dispose();

    /// <summary>True if the last listing has left out deletions. <see cref="SearchAsync"/> finds them.</summary>
    public bool IsListCut { get; private set; }

    /// <summary>Lists those that the history still has, newest first.</summary>
    public Task<DeletionRun[]> ListAsync(CancellationToken stop) =>
        InTurnAsync<DeletionRun[]>(
            async () =>
            {
                (IEnumerable<DeletionRun> found, bool isWhole) = await ContinueAsync(_all, stop);
                // A queue that is drained again and again must not fill the list.
                DeletionRun[] distinct = [.. found.DistinctBy(run => (run.Root, run.IsPartial ? 0 : run.Number))];
                IsListCut = !isWhole || distinct.Length > ListedMax;
                return Shorten(distinct);
            },
            stop
        );

    /// <summary>Finds deletions in the whole history, however many others have followed them. Newest first.</summary>
    public Task<DeletionRun[]> SearchAsync(DeletionQuery query, CancellationToken stop) =>
        InTurnAsync<DeletionRun[]>(
            async () =>
            {
                (IEnumerable<DeletionRun> found, bool isWhole) = await ContinueAsync(_all, stop);
                if (!isWhole && (query.Number is null || !found.Any(query.Matches)))
                {
                    _search = _search?.Query == query ? _search : new Scan(query, options.ServiceRoot);
                    (found, _) = await ContinueAsync(_search, stop);
                }
                return Shorten(found.Where(query.Matches));
            },
            stop
        );

    /// <summary>Reads the log up to the end of a deletion.</summary>
    public Task<SubtreeReplay> ReplayAsync(DeletionRun run, CancellationToken stop) => ReplayAsync(run, sinceMs: null, stop);

    /// <summary>Leaves out the znodes that were deleted before a time.</summary>
    public Task<SubtreeReplay> ReplayAsync(DeletionRun run, long? sinceMs, CancellationToken stop) =>
        InTurnAsync(
            async () =>
            {
                RefuseIfCut(run);
                var replay = new SubtreeReplay(run, SubtreeBytesMax) { SinceMs = sinceMs ?? long.MinValue };
                for (Offset next = log.StartOffset; next <= run.Last; )
                {
                    next = await VisitAsync(next, replay.Apply, compacted: null, stop);
                }
                // A pass of compaction may have overtaken the replay, and taken a znode's last version.
                RefuseIfCut(run);
                return replay;
            },
            stop
        );

    // An app that deletes subtrees all day does so below one parent. Each parent gets its turn, so that those do not hide a mistake.
    private static DeletionRun[] Shorten(IEnumerable<DeletionRun> newestFirst) =>
        [
            .. newestFirst
                .GroupBy(run => ZNodePath.ParentOf(run.Root).ToString())
                .SelectMany(siblings => siblings.Index())
                .OrderBy(each => each.Index)
                .Take(ListedMax)
                .Select(each => each.Item)
                .OrderByDescending(run => run.Number),
        ];

    private async Task<(IEnumerable<DeletionRun> Found, bool IsWhole)> ContinueAsync(Scan scan, CancellationToken stop)
    {
        (Offset end, long sinceMs) = (feed.Tree.NextOffset, time.Read().NowMs - options.HistoryMs);
        // Starts earlier, so that the rest of an expired deletion is not taken for a whole one.
        scan.Next = await FindAsync(sinceMs - DeletionRuns.PauseMsMax, Offset.Max(scan.Next, log.StartOffset), end);
        while (scan.Next < end)
        {
            scan.Next = await VisitAsync(scan.Next, scan.Runs.Apply, cutMs => _cutMs = Math.Max(_cutMs ?? cutMs, cutMs), stop);
        }
        return (scan.Runs.Found.Where(run => run.FirstMs > sinceMs), scan.Runs.ForgottenMs <= sinceMs);
    }

    private static bool IsReserved(string path, ServiceRoot root)
    {
        while (path != "/" && PathUses.Of(path, root) != PathUse.Reserved)
        {
            path = ZNodePath.ParentOf(path).ToString();
        }
        return path != "/";
    }

    private void RefuseIfCut(DeletionRun run)
    {
        if (run.FirstMs - _cutMs <= DeletionRuns.PauseMsMax || log.HistoryCutMs >= run.FirstMs)
        {
            throw new CopyRefusedException(
                ZNodeError.BadArguments,
                $"The history of znodes was cut short, and may lack the beginning of the deletion of {run.Root}. "
                    + "Use 'streamcoord backups restore --path'. To keep more history, raise ZNodes:HistoryBytes."
            );
        }
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> scan, CancellationToken stop)
    {
        await feed.Loaded.WaitAsync(stop);
        await _turn.WaitAsync(stop);
        try
        {
            return await scan();
        }
        finally
        {
            _turn.Release();
        }
    }

    // Binary search for the first batch from a time on.
    private async Task<Offset> FindAsync(long timestampMs, Offset low, Offset high)
    {
        while (low < high)
        {
            var middle = new Offset(low.Value + ((high.Value - low.Value) / 2));
            using RecordData data = await log.ReadAsync(middle, 1);
            bool isOlder =
                new BatchSequence(data.Bytes.Span).MoveNext(out BatchHeader header, out _) && header.MaxTimestampMs < timestampMs;
            (low, high) = isOlder ? (header.NextOffset, high) : (low, middle);
        }
        return low;
    }

    // Returns the offset to continue from.
    private async Task<Offset> VisitAsync(Offset from, Action<LoggedRecord> visit, Action<long>? compacted, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        using RecordData data = await log.ReadAsync(from, ReadBytesMax);
        var batches = new BatchSequence(data.Bytes.Span);
        Offset? next = null;
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            // A compacted batch follows a gap, or has lost its first record, which has the zxid.
            bool isWhole = header.BaseOffset <= (next ?? from) && header.RecordCount == header.LastOffsetDelta + 1;
            if (!isWhole)
            {
                compacted?.Invoke(header.MaxTimestampMs);
            }
            next = header.NextOffset;
            Zxid? zxid = null;
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                zxid ??=
                    TreeRecords.ZxidOf(record.Key.Span, record.Value.Span) is { } own && !TreeRecords.IsHidden(record.Value.Span)
                        ? own
                        : null;
                visit(
                    new()
                    {
                        Key = record.Key.Span,
                        Value = record.Value.Span,
                        Offset = record.Offset,
                        TimestampMs = record.TimestampMs,
                        Zxid = zxid,
                    }
                );
            }
        }
        return next ?? throw new IOException($"The history of znodes cannot be read at offset {from}.");
    }

    private sealed class Scan(DeletionQuery query, ServiceRoot root)
    {
        public DeletionQuery Query { get; } = query;

        // Each import leaves a deleted child of /zookeeper behind.
        public DeletionRuns Runs { get; } =
            new(run => query.Matches(run) && run.Root != ZNodePath.ZooKeeper && !IsReserved(run.Root, root));

        public Offset Next { get; set; }
    }
}

/// <summary>Selects deletions by a znode that they may have removed, or by their <see cref="DeletionRun.Number"/>. Immutable.</summary>
internal sealed record DeletionQuery(string? Path = null, long? Number = null)
{
    public bool Matches(DeletionRun run) =>
        (Number is null || Number == run.Number) && (Path is null || Path == run.Root || ZNodePath.IsBelow(Path, run.Root));
}
