using System.Runtime.CompilerServices;
using System.Text;
using StreamCoord.Coordination.Tree;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Reads the past of a znode from the tree's log. The log has no index by path, so this scans it backward. Thread-safe.</summary>
internal sealed class RevisionReader(TreeFeed feed, TreeLog log) : IDisposable
{
    private const int RevisionsMax = 100;
    private const int WindowRecords = 32_768;
    private const int ReadBytesMax = 256 * 1024;
    private const long ScannedBytesMax = 1024 * 1024 * 1024;

    // All scans take turns, so that together they use at most one core and one disk thread.
    private readonly SemaphoreSlim _reading = new(1, 1);

    public void Dispose() => _reading.Dispose();

    public async Task<(IReadOnlyList<ZNodeRevision> Revisions, bool IsComplete)> ListAsync(
        ZNodeCaller caller,
        string path,
        long sinceMs,
        CancellationToken stop
    )
    {
        await feed.Loaded.WaitAsync(stop);
        var walk = new RevisionWalk(caller, path, feed.Tree.Subtrees);
        List<ZNodeRevision> found = [];
        bool hasGaps = false;
        bool isAtStart = false;
        await foreach (Window window in ScanAsync(caller, path, stop))
        {
            hasGaps |= window.NewestCompactedMs > sinceMs;
            foreach (ZNodeRevision revision in window.Records.SelectMany(walk.Take))
            {
                // At the limit, the oldest revision replaces the last one, so that the whole period can still be compared.
                if (found.Count == RevisionsMax)
                {
                    found.RemoveAt(RevisionsMax - 1);
                    hasGaps = true;
                }

                found.Add(revision);
                if (revision.TimestampMs <= sinceMs)
                {
                    return (found, !hasGaps && !walk.HasHidden);
                }
            }

            isAtStart = window.From <= log.StartOffset || (window.OldestMs < sinceMs && found is [.., { Kind: RevisionKind.Created }]);
            if (isAtStart)
            {
                break;
            }
        }

        return (found, isAtStart && !hasGaps && !walk.HasHidden && found is [] or [.., { Kind: RevisionKind.Created }]);
    }

    public async Task<ZNodeRevision?> FindAsync(ZNodeCaller caller, string path, Zxid zxid, CancellationToken stop)
    {
        await feed.Loaded.WaitAsync(stop);
        var walk = new RevisionWalk(caller, path, feed.Tree.Subtrees);
        await foreach (Window window in ScanAsync(caller, path, stop))
        {
            if (window.Records.SelectMany(walk.Take).FirstOrDefault(revision => revision.Zxid == zxid) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    public async Task<byte[]?> ReadDataAsync(Offset offset)
    {
        if (offset == Offset.None)
        {
            return null;
        }

        using RecordData data = await log.ReadAsync(offset, 1);
        var batches = new BatchSequence(data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                if (record.Offset == offset)
                {
                    return RevisionWalk.DataOf(record.Value.Span);
                }
            }
        }

        throw new HistoryGoneException("This version of the znode is no longer retained. Read its history again.");
    }

    private async IAsyncEnumerable<Window> ScanAsync(ZNodeCaller caller, string path, [EnumeratorCancellation] CancellationToken stop)
    {
        Offset end;
        lock (feed.Tree.Gate)
        {
            // For a deleted znode, this checks its nearest ancestor, as the history of watches does.
            end = ReadRules.MayRead(feed.Tree, caller, path) ? RevisionWalk.EndOf(feed.Tree, path) : Offset.Zero;
        }

        byte[] name = Encoding.UTF8.GetBytes(path);
        long scannedBytes = 0;
        for (long length = WindowRecords; end > log.StartOffset; )
        {
            var window = new Window(new Offset(Math.Max(log.StartOffset.Value, end.Value - length)), end, name);
            int reads = 0;
            for (Offset next = window.From; next < end; reads++)
            {
                if (scannedBytes > ScannedBytesMax)
                {
                    yield break;
                }
                await _reading.WaitAsync(stop);
                try
                {
                    using RecordData data = await log.ReadAsync(next, ReadBytesMax);
                    next = window.Read(data.Bytes.Span);
                    scannedBytes += data.Bytes.Length;
                }
                finally
                {
                    _reading.Release();
                }
            }

            yield return window;

            // Compaction leaves long ranges of offsets almost empty.
            (end, length) = (window.From, reads == 1 ? length * 2 : WindowRecords);
        }
    }

    // The records of one path in a range of offsets.
    private sealed class Window(Offset from, Offset end, byte[] path)
    {
        public Offset From => from;

        public Stack<ZNodeRevision> Records { get; } = [];

        public long OldestMs { get; private set; } = long.MaxValue;

        public long NewestCompactedMs { get; private set; } = long.MinValue;

        public Offset Read(ReadOnlySpan<byte> bytes)
        {
            Offset next = end;
            var batches = new BatchSequence(bytes);
            while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch) && header.BaseOffset < end)
            {
                next = header.NextOffset;
                OldestMs = Math.Min(OldestMs, header.MaxTimestampMs);
                Zxid? zxid = null;
                using var records = new RecordReader(batch);
                while (records.MoveNext(out RecordView record) && record.Offset < end)
                {
                    zxid ??= TreeRecords.ZxidOf(record.Key.Span, record.Value.Span);
                    if (
                        record.Offset >= from
                        && record.Key.Span[2..].SequenceEqual(path)
                        && RevisionWalk.Decode(record.Key.Span, record.Value.Span, zxid, record.TimestampMs, record.Offset) is { } revision
                    )
                    {
                        Records.Push(revision);
                    }
                }

                NewestCompactedMs = zxid is null ? header.MaxTimestampMs : NewestCompactedMs;
            }

            return next;
        }
    }
}
