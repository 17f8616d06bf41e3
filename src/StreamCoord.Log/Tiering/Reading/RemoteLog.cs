using System.Collections.Concurrent;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Reads one partition's records from the tier, on any replica. After a seek it downloads one block. The longer a reader continues, the
/// further it downloads ahead. Thread-safe.
/// </summary>
internal sealed class RemoteLog(Tier tier, TierPartition partition)
{
    private const int WindowsAheadMax = 8;
    private const int ReadersMax = 64;

    // Below the timeout of a grain call.
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan RefreshPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RepairPause = TimeSpan.FromMinutes(1);

    // Where recent reads ended, and how many bytes their readers have read in a row.
    private readonly ConcurrentDictionary<Offset, long> _readers = new();
    private readonly ConcurrentDictionary<Offset, Task> _downloads = new();

    // Guards the two fields below.
    private readonly Lock _lock = new();
    private TierManifest? _manifest;

    // The last read that failed even with the newest manifest, and when.
    private (Offset From, long At)? _failed;

    // An offset whose read has found damage, and when the leader last checked one. Guarded by _lock.
    private Offset? _suspect;
    private long? _checkedAt;

    public Tier Tier => tier;

    /// <summary>An offset whose object the leader should try to repair, or null. Readers retry, so checks have a pause.</summary>
    public Offset? Suspect
    {
        get
        {
            lock (_lock)
            {
                return _checkedAt is { } at && tier.Time.GetElapsedTime(at) < RepairPause ? null : _suspect;
            }
        }
    }

    public TierPartition Partition => partition;

    /// <summary>The newest known manifest, or null.</summary>
    public TierManifest? Known => Volatile.Read(ref _manifest);

    public TierManifest Learn(TierManifest manifest)
    {
        lock (_lock)
        {
            return _manifest = _manifest?.Version >= manifest.Version ? _manifest : manifest;
        }
    }

    public void NoteChecked()
    {
        lock (_lock)
        {
            (_suspect, _checkedAt) = (null, tier.Time.GetTimestamp());
        }
    }

    /// <summary>Returns a manifest that reaches an offset, or else the newest.</summary>
    public async ValueTask<TierManifest> FindManifestAsync(Offset end) =>
        Known?.End >= end.Value || (await LoadAsync(syncs: false)).End >= end.Value ? Known! : await LoadAsync(syncs: true);

    public async Task<TierManifest> LoadAsync(bool syncs)
    {
        await (syncs ? tier.Catalog.SyncAsync() : Task.CompletedTask);
        return Learn(await tier.Catalog.ReadAsync(partition) ?? new TierManifest());
    }

    /// <summary>Completes when a read of the offset will return or fail at once. Repeated calls share the task.</summary>
    public Task DownloadAsync(Offset from)
    {
        Task running = _downloads.GetOrAdd(from, offset => Task.WhenAny(ReadAsync(offset, to: offset, 1, int.MaxValue)));
        _ = running.ContinueWith(
            ended => _downloads.TryRemove(KeyValuePair.Create(from, ended)),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return running;
    }

    public async Task<RemoteRead> ReadAsync(Offset from, Offset to, int maxBytes, int batchBytesMax)
    {
        try
        {
            return await ReadWithRefreshAsync(from, to, maxBytes, batchBytesMax).WaitAsync(ReadTimeout, tier.Time).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            Exception reported =
                failure is IOException
                    ? failure
                    : new TierException($"The tier has not delivered offset {from} in time. The download continues; retry.");
            tier.NoteReadFailure(reported);
            lock (_lock)
            {
                _suspect = failure is TierException { IsDamage: true } ? from : _suspect;
            }
            return new RemoteRead(ErrorCode.KafkaStorageError, reported.Message);
        }
    }

    private async Task<RemoteRead> ReadWithRefreshAsync(Offset from, Offset to, int maxBytes, int batchBytesMax)
    {
        if (HasJustFailed(from) && Known is { } known)
        {
            return await ReadFromAsync(known, from, to, maxBytes, batchBytesMax);
        }
        try
        {
            if (await ReadFromAsync(await FindManifestAsync(from + 1), from, to, maxBytes, batchBytesMax) is { Error: ErrorCode.None } read)
            {
                return read;
            }
        }
        catch (TierException failure) when (failure.IsDamage)
        {
            // Compaction, retention or a repair may have removed the object since the manifest was read.
        }
        TierManifest newest = await LoadAsync(syncs: true);
        lock (_lock)
        {
            _failed = (from, tier.Time.GetTimestamp());
        }
        return await ReadFromAsync(newest, from, to, maxBytes, batchBytesMax);
    }

    private bool HasJustFailed(Offset from)
    {
        lock (_lock)
        {
            return _failed is { } failed && failed.From == from && tier.Time.GetElapsedTime(failed.At) < RefreshPause;
        }
    }

    private async Task<RemoteRead> ReadFromAsync(TierManifest manifest, Offset from, Offset to, int maxBytes, int batchBytesMax)
    {
        if (from.Value < manifest.Start)
        {
            return new RemoteRead(
                ErrorCode.OffsetOutOfRange,
                $"Offset {from} is not in the log, which starts at {manifest.Start}.",
                new(manifest.Start)
            );
        }
        TierEntry? entry = null;
        await foreach (TierEntry listed in tier.ListAsync(manifest.Entries, each => each.Next > from.Value))
        {
            // An object that compaction has emptied has only a batch header, and is passed without a download.
            if ((entry = listed).From > from.Value || entry.SizeBytes > BatchLayout.HeaderSizeBytes || entry.Next >= manifest.End)
            {
                break;
            }
            from = new(entry.Next);
        }
        if (entry is null || entry.From > from.Value || entry.Next <= from.Value)
        {
            return new RemoteRead(
                ErrorCode.CorruptMessage,
                $"Offset {from} is neither on this disk nor in the tier.",
                entry?.From > from.Value ? new(entry.From) : null
            );
        }
        ObjectIndex index = await tier.GetIndexAsync(entry);
        int block = Array.FindIndex(index.Blocks, each => each.Next > from.Value);
        (RemoteRead read, Offset next) =
            block < 0
                ? (new RemoteRead(), from)
                : await CopyAsync(manifest, entry, index, block, (from, Offset.Min(to, new(entry.Next))), (maxBytes, batchBytesMax));
        return read with
        {
            SkipTo = next == from && read.NeededBytes == 0 && entry.Next <= to.Value ? new(entry.Next) : null,
            Aborted =
            [
                .. index
                    .Aborted.Where(range => range.MarkerOffset >= from && range.FirstOffset < next)
                    .Select(range => new AbortedTransaction(range.ProducerId, range.FirstOffset)),
            ],
        };
    }

    private async Task<(RemoteRead, Offset)> CopyAsync(
        TierManifest manifest,
        TierEntry entry,
        ObjectIndex index,
        int block,
        (Offset From, Offset To) offsets,
        (int Bytes, int BatchBytes) max
    )
    {
        long streakBytes = _readers.GetValueOrDefault(offsets.From);
        ArraySegment<ObjectBlock> window = index.ListWindows().First(each => each.Offset + each.Count > block);
        var single = new ArraySegment<ObjectBlock>(index.Blocks, block, 1);
        // A quarter of the cache stays free for single blocks, so that any number of readers makes progress.
        bool usesWindow =
            !tier.Batches.Has(Tier.RangeOf(entry.Key, single))
            && (
                streakBytes > 0
                    ? TryPrefetch(entry, window, tier.Options.CacheBytes * 3 / 4)
                    : tier.Batches.Has(Tier.RangeOf(entry.Key, window))
            );
        _ = Task.WhenAny(ReadAheadAsync(manifest, window[^1].Next, streakBytes));
        ArraySegment<ObjectBlock> run = usesWindow ? window : single;
        ObjectRange range = Tier.RangeOf(entry.Key, run);
        (RemoteRead read, Offset next) = await tier.Batches.UseAsync(
            range,
            () => DownloadAsync(entry, run),
            batches => batches.Copy(single[0].From - range.Position, offsets.From, offsets.To, max.Bytes, max.BatchBytes)
        );
        NoteRead(offsets.From, next, streakBytes + read.Data.Bytes.Length);
        if (next.Value >= run[^1].Next)
        {
            tier.Batches.Finish(range);
        }
        return (read, next);
    }

    private void NoteRead(Offset from, Offset next, long streakBytes)
    {
        if (next > from)
        {
            if (!_readers.TryRemove(from, out _) && _readers.Count >= ReadersMax)
            {
                _readers.Clear();
            }
            _readers[next] = streakBytes;
        }
    }

    // Downloads at most twice of what the reader has read. A failure is left for the read that needs the part.
    private async Task ReadAheadAsync(TierManifest manifest, long from, long streakBytes)
    {
        (int windowsLeft, long bytesLeft) = (WindowsAheadMax, 2 * streakBytes);
        await foreach (TierEntry entry in tier.ListAsync(manifest.Entries, each => streakBytes > 0 && each.Next > from))
        {
            foreach (
                ArraySegment<ObjectBlock> window in (await tier.GetIndexAsync(entry)).ListWindows().Where(each => each[^1].Next > from)
            )
            {
                if (
                    (bytesLeft -= window[^1].To - window[0].From) < 0
                    || !TryPrefetch(entry, window, tier.Options.CacheBytes / 2)
                    || --windowsLeft == 0
                )
                {
                    return;
                }
            }
        }
    }

    private bool TryPrefetch(TierEntry entry, ArraySegment<ObjectBlock> window, long limitBytes) =>
        tier.Batches.TryPrefetch(Tier.RangeOf(entry.Key, window), limitBytes, () => DownloadAsync(entry, window));

    private async Task<DownloadedBatches> DownloadAsync(TierEntry entry, ArraySegment<ObjectBlock> blocks) =>
        new(await tier.ReadBlocksAsync(entry.Key, blocks, CancellationToken.None));
}
