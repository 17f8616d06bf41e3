using System.Runtime.CompilerServices;
using StreamCoord.Coordination;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Reconstructs from the log the events that a watch would have delivered since a zxid. Thread-safe.</summary>
internal sealed class TreeHistory(TreeFeed feed, TreeLog log)
{
    private const int ReadBytesMax = 256 * 1024;
    private static readonly HistoryFilter AllChanges = new("/", WatchKinds.PersistentRecursive, Zxid.Zero);

    private readonly ImportedPaths _imported = new(log);

    /// <summary>See <see cref="ICoordination.ReadHistoryAsync"/>.</summary>
    public async IAsyncEnumerable<WatchEvent> ReadAsync(
        ZNodeCaller caller,
        string path,
        WatchKinds kinds,
        Zxid after,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await feed.Loaded.WaitAsync(cancellationToken);
        Offset end = feed.Tree.NextOffset;
        var filter = new HistoryFilter(path, kinds, after);
        for (Offset next = await FindAsync(after, end); next < end; )
        {
            cancellationToken.ThrowIfCancellationRequested();
            var events = new List<WatchEvent>();
            next = await CollectAsync(next, end, filter, events);
            foreach (WatchEvent watchEvent in events.Where(watchEvent => MaySee(caller, watchEvent)))
            {
                yield return watchEvent;
            }
        }
    }

    /// <summary>Returns the offset of the first transaction at or after a zxid, or the log start if all transactions are later.</summary>
    /// <exception cref="HistoryGoneException">The log does not reach back that far.</exception>
    public async Task<Offset> FindFromAsync(Zxid zxid)
    {
        await feed.Loaded;
        Offset end = feed.Tree.NextOffset;
        (Offset found, bool isKept) = await SearchAsync(new Zxid(Math.Max(0, zxid.Value - 1)), end);
        // The transaction may be the first that is whole, with a gap before it.
        return found < end && await FirstAtAsync(found) is var (header, first) && first == zxid ? Offset.Max(found, header.BaseOffset)
            : isKept ? found
            : throw new HistoryGoneException(
                $"The changes from {zxid} are no longer retained. Read the current state and subscribe from the latest change."
            );
    }

    /// <summary>Reads the events of the next applied transactions from an offset. Returns the offset to continue from.</summary>
    /// <exception cref="HistoryGoneException">They were compacted, or publish an import that is no longer in the log.</exception>
    public Task<Offset> ReadNextAsync(Offset from, List<WatchEvent> events) => CollectAsync(from, feed.Tree.NextOffset, AllChanges, events);

    private async Task<Offset> CollectAsync(Offset from, Offset end, HistoryFilter filter, List<WatchEvent> events)
    {
        List<Logged> logged = [];
        Offset next;
        using (RecordData data = await log.ReadAsync(from, ReadBytesMax))
        {
            next = Collect(data.Bytes.Span, from, end, filter, logged);
        }
        (string? Import, string[] Paths) read = (null, []);
        foreach ((WatchEvent change, string? import, Offset offset) in logged)
        {
            if (import is null)
            {
                events.Add(change);
                continue;
            }
            read = read.Import == import ? read : (import, await _imported.ReadAsync(import, offset));
            events.AddRange(Publish(change, read.Paths).Where(filter.Wants));
        }
        return next;
    }

    // The order is that of live watches, because a change feed counts its way into a transaction.
    private static IEnumerable<WatchEvent> Publish(WatchEvent root, string[] paths)
    {
        yield return root;
        foreach (string path in ImportedPaths.Below(root.Path, paths))
        {
            yield return new WatchEvent(WatchEventType.Created, path, root.Zxid);
            yield return new WatchEvent(WatchEventType.ChildrenChanged, ZNodePath.ParentOf(path).ToString(), root.Zxid);
        }
    }

    private async Task<Offset> FindAsync(Zxid after, Offset end)
    {
        (Offset found, bool isKept) = await SearchAsync(after, end);
        return isKept && (found > Offset.Zero || after == Zxid.Zero || found == end)
            ? found
            : throw new HistoryGoneException(
                $"The changes after {after} are no longer retained, or {after} belongs to another tree. Read the znode and set a new watch."
            );
    }

    // Binary search for the first batch with a later zxid; batches are in zxid order. A compacted batch has lost its zxid, so the history
    // starts after the last such batch.
    private async Task<(Offset Found, bool IsKept)> SearchAsync(Zxid after, Offset end)
    {
        Offset low = log.StartOffset;
        Offset high = end;
        Offset knownEnd = log.StartOffset;
        (Zxid? previous, Zxid? next) = (null, null);
        while (low < high)
        {
            var middle = new Offset(low.Value + ((high.Value - low.Value) / 2));
            (BatchHeader header, Zxid? zxid) = await FirstAtAsync(middle);
            if (zxid is { } found && found > after)
            {
                high = header.BaseOffset < middle ? header.BaseOffset : middle;
                next = found;
            }
            else
            {
                (low, previous) = (header.NextOffset, zxid);
                knownEnd = zxid is null ? knownEnd : low;
            }
        }
        return (low, low == knownEnd && !(previous is { } kept && next is { } resumed && WasGivenUp(after, kept, resumed)));
    }

    // The zxid just before a transaction stands for that transaction's start.
    private static bool WasGivenUp(Zxid zxid, Zxid previous, Zxid next) =>
        UncleanEpochs.IsBetween(previous.Epoch, next.Epoch) && zxid > previous && zxid.Value < next.Value - 1;

    private async Task<(BatchHeader Header, Zxid? Zxid)> FirstAtAsync(Offset offset)
    {
        using RecordData data = await log.ReadAsync(offset, 1);
        return First(data.Bytes.Span);
    }

    private static (BatchHeader Header, Zxid? Zxid) First(ReadOnlySpan<byte> bytes)
    {
        var batches = new BatchSequence(bytes);
        bool isBatch = batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch);
        Invariant.Holds(isBatch);
        using var records = new RecordReader(batch);
        return (header, records.MoveNext(out RecordView record) ? TreeRecords.ZxidOf(record.Key.Span, record.Value.Span) : null);
    }

    private static Offset Collect(ReadOnlySpan<byte> bytes, Offset from, Offset end, HistoryFilter filter, List<Logged> events)
    {
        var batches = new BatchSequence(bytes);
        Offset? next = null;
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch) && (next ?? from) < end)
        {
            // Compaction can overtake a reader after its search.
            if (header.BaseOffset > (next ?? from) || (header.RecordCount <= header.LastOffsetDelta && First(batch).Zxid is null))
            {
                throw new HistoryGoneException(
                    "The reader fell so far behind that the next changes are no longer retained. Read the znodes and set a new watch."
                );
            }
            next = header.NextOffset;
            Zxid zxid = Zxid.Zero;
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                if (TreeRecords.ZxidOf(record.Key.Span, record.Value.Span) is { } own)
                {
                    if (TreeRecords.IsHidden(record.Value.Span))
                    {
                        break;
                    }
                    zxid = own;
                }
                else if (TreeRecords.EventOf(record.Key.Span, record.Value.Span, record.Value.IsNull, zxid) is { } watchEvent)
                {
                    string? import =
                        watchEvent.Type == WatchEventType.Created && record.Value.IsNull
                            ? TreeRecords.ImportPublishedBy(record.Key.Span)
                            : null;
                    if (filter.Wants(watchEvent) || (import is not null && ZNodePath.IsBelow(filter.Path, watchEvent.Path)))
                    {
                        events.Add(new Logged(watchEvent, import, header.BaseOffset));
                    }
                }
            }
        }
        return next ?? end;
    }

    private bool MaySee(ZNodeCaller caller, WatchEvent watchEvent)
    {
        lock (feed.Tree.Gate)
        {
            return ReadRules.MayRead(feed.Tree, caller, watchEvent.Path);
        }
    }

    /// <summary>An event and its batch. With an import, it stands for the creation of a whole subtree.</summary>
    private readonly record struct Logged(WatchEvent Change, string? Import, Offset Offset);
}
