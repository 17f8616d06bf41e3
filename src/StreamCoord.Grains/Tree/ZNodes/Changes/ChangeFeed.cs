using System.Text;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Changes;

/// <summary>
/// Writes each change under a znode to a log exactly once. The last record holds the feed's position. The feed starts with a snapshot if
/// the log is empty or the tree's history no longer reaches that position. An instance runs once, in one leader epoch; the next leader's
/// feed resumes from the log.
/// </summary>
/// <remarks>Only what the reader may read is written.</remarks>
internal sealed class ChangeFeed(PartitionLog log, LeaderEpoch term, string path, ZNodeCaller reader, ICoordination tree, TimeProvider time)
    : IDisposable
{
    private const int ChangesMax = 100_000;
    private const int ChangesAtOnce = 500;
    private const int BatchBytes = 256 * 1024;

    /// <summary>The allowance for batch and record overhead, in addition to path and data.</summary>
    private const int OverheadBytes = 1_024;

    private readonly InternalLog _records = new(log, (_, reason, _) => new IOException($"The topic is unavailable: {reason}"))
    {
        Rules = new() { SkipsDamage = true },
    };

    private readonly RecordBatchBuilder _batch = new();
    private (Zxid Zxid, int Number) _last = (Zxid.Zero, 0);

    /// <summary>Runs until cancelled or until it fails.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        ChangePosition? position = await FindPositionAsync(stop);
        // The previous leader's tree may have been ahead of this one. The watch would then report changes that are already written.
        await tree.SyncAsync().WaitAsync(stop);
        var channel = new ChangeChannel(ChangesMax);
        await using ICoordinationConnection connection = tree.Connect(reader, channel);
        connection.AddWatch(0, path, WatchKinds.PersistentRecursive);
        ZNodeReply armed = await channel.Armed.WaitAsync(stop);
        if (!armed.IsOk)
        {
            throw new CoordinationUnavailableException(armed.Message ?? armed.Error.ToString());
        }
        Zxid written =
            position is { } known && await TryCatchUpAsync(known, armed.Zxid, stop) ? armed.Zxid : await WriteFoundAsync(position?.After);
        List<WatchEvent> changes = [];
        while (await channel.Changes.WaitToReadAsync(stop))
        {
            changes.Clear();
            while (changes.Count < ChangesAtOnce && channel.Changes.TryRead(out WatchEvent? change))
            {
                if (change.Zxid > written)
                {
                    changes.Add(change);
                }
            }
            await WriteAsync(changes);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _batch.Dispose();

    // The feed is the only writer, so the high watermark soon reaches the log end.
    private async Task<ChangePosition?> FindPositionAsync(CancellationToken stop)
    {
        while (log.HighWatermark < log.EndOffset)
        {
            await log.Reads.WaitForRecordsAsync(log.HighWatermark, stop);
            stop.ThrowIfCancellationRequested();
        }
        ChangePosition? position = null;
        if (log.EndOffset > log.StartOffset)
        {
            await VisitAsync(new Offset(log.EndOffset.Value - 1), (in _, in record) => position = ChangeRecord.PositionBehind(record));
        }
        return position;
    }

    // Returns false if the history no longer reaches the position.
    private async Task<bool> TryCatchUpAsync(ChangePosition position, Zxid end, CancellationToken stop)
    {
        List<WatchEvent> changes = [];
        int skipped = 0;
        try
        {
            await foreach (WatchEvent change in tree.ReadHistoryAsync(reader, path, WatchKinds.PersistentRecursive, position.After, stop))
            {
                if (change.Zxid > end)
                {
                    break;
                }
                if (skipped < position.Count)
                {
                    if (UncleanEpochs.IsBetween(new Zxid(position.After.Value + 1).Epoch, change.Zxid.Epoch))
                    {
                        return false; // The tree has given up the transaction that the feed wrote last.
                    }
                    (_last, skipped) = ((change.Zxid, skipped), skipped + 1);
                    continue;
                }
                changes.Add(change);
                if (changes.Count == ChangesAtOnce)
                {
                    await WriteAsync(changes);
                    changes.Clear();
                }
            }
        }
        catch (HistoryGoneException)
        {
            return false;
        }
        await WriteAsync(changes);
        return true;
    }

    private async Task WriteAsync(List<WatchEvent> changes)
    {
        Dictionary<string, ZNodeReply> found = await ReadAsync([
            .. changes.Where(change => change.Type != WatchEventType.Deleted).Select(change => change.Path).Distinct(),
        ]);
        foreach (WatchEvent change in changes)
        {
            _last = (change.Zxid, change.Zxid == _last.Zxid ? _last.Number + 1 : 0);
            ZNodeReply? znode = found.GetValueOrDefault(change.Path);
            await AddAsync(change.Path, znode, ChangeRecord.Headers(change, _last.Number, znode?.Stat?.Version));
        }
        await FlushAsync();
    }

    // Writes a snapshot and returns its zxid. The feed continues with later changes.
    private async Task<Zxid> WriteFoundAsync(Zxid? missedAfter)
    {
        HashSet<string> gone = await ReadKeysAsync();
        Zxid asOf = await tree.SyncAsync();
        List<string> paths = await FindPathsAsync();
        gone.ExceptWith(paths);
        int left = paths.Count + gone.Count;
        foreach (string[] some in paths.Chunk(ChangesAtOnce))
        {
            Dictionary<string, ZNodeReply> found = await ReadAsync(some);
            foreach (string znode in some)
            {
                left--;
                await AddAsync(
                    znode,
                    found.GetValueOrDefault(znode),
                    ChangeRecord.HeadersOfFound(asOf, left, found.GetValueOrDefault(znode)?.Stat?.Version, missedAfter)
                );
            }
        }
        foreach (string znode in gone)
        {
            left--;
            await AddAsync(znode, null, ChangeRecord.HeadersOfFound(asOf, left, null, missedAfter));
        }
        await FlushAsync();
        return asOf;
    }

    private async Task<List<string>> FindPathsAsync()
    {
        List<string> paths = [];
        if ((await tree.RequestAsync(reader, new ExistsOperation(path))).IsOk)
        {
            paths.Add(path);
        }
        for (int i = 0; i < paths.Count; i++)
        {
            ZNodeReply children = await tree.RequestAsync(reader, new GetChildrenOperation(paths[i]));
            string parent = paths[i] == "/" ? "" : paths[i];
            paths.AddRange((children.Names ?? []).Select(name => $"{parent}/{name}"));
        }
        return paths;
    }

    // Returns only the znodes that exist and are readable.
    private async Task<Dictionary<string, ZNodeReply>> ReadAsync(string[] paths)
    {
        if (paths.Length == 0)
        {
            return [];
        }
        ZNodeReply reply = await tree.RequestAsync(reader, new MultiReadOperation([.. paths.Select(znode => new GetDataOperation(znode))]));
        return reply.Results is { } results
            ? paths.Zip(results).Where(pair => pair.Second.IsOk).ToDictionary(pair => pair.First, pair => pair.Second)
            : throw new CoordinationUnavailableException(reply.Message ?? reply.Error.ToString());
    }

    private async Task<HashSet<string>> ReadKeysAsync()
    {
        HashSet<string> keys = [];
        await VisitAsync(log.StartOffset, (in batch, in record) =>
        {
            string key = Encoding.UTF8.GetString(record.Key.Span);
            _ = record.Value.IsNull ? keys.Remove(key) : keys.Add(key);
        });
        return keys;
    }

    private async Task VisitAsync(Offset from, RecordVisitor visit)
    {
        await foreach (LogChunk chunk in _records.ReadAsync(from, log.EndOffset))
        {
            _records.Visit(chunk, visit);
        }
    }

    private async Task AddAsync(string znode, ZNodeReply? found, RecordHeader[] headers)
    {
        byte[] key = Encoding.UTF8.GetBytes(znode);
        ReadOnlyMemory<byte> data = found?.Data ?? default;
        if (OverheadBytes + key.Length + data.Length > log.Config.MaxMessageBytes)
        {
            data = default; // Too large: consumers must read the znode itself.
        }
        if (
            _batch.RecordCount > 0
            && _batch.SizeBytes + OverheadBytes + key.Length + data.Length > Math.Min(BatchBytes, log.Config.MaxMessageBytes)
        )
        {
            await FlushAsync();
        }
        // An empty znode has an empty value; a missing znode has a null value.
        _batch.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), key, found is null ? NullableBytes.Null : data.Span, headers);
    }

    private async Task FlushAsync()
    {
        if (_batch.RecordCount == 0)
        {
            return;
        }
        using RecordData data = _batch.Build();
        AppendReply reply = await _records.AppendAsync(data.Bytes, term);
        _batch.Reset();
        _records.Check(reply.Error, reply.Message);
    }
}
