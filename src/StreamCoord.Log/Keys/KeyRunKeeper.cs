using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Space;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Keys;

/// <summary>
/// Writes a log's runs: saves full tables, merges runs, and drops what retention and compaction have made useless. Files are written
/// without the log's lock, and published under it.
/// </summary>
/// <remarks>Thread-safe, except for the methods that take an index, which require the log's lock.</remarks>
internal sealed class KeyRunKeeper
{
    // Reading this much again takes about a millisecond, so a run is not worthwhile.
    private const long UnsavedBytesMax = 1024 * 1024;

    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTier _tier;
    private readonly LogFiles _files;
    private readonly LogScanner _scanner;

    // Called when a run was added.
    private readonly Action _saved;

    // Saves have their own line of work, so that memory is released during a long merge.
    private readonly SerialWork _saving;

    // Why the last save failed, or null.
    private volatile IOException? _saveFailure;

    // The log's offsets when no merge was due. Written under the log's lock; any thread may read it.
    private volatile Marks? _tidyAt;

    public KeyRunKeeper(
        LogContext context,
        LogSettings settings,
        LogPositions positions,
        LogTier tier,
        LogFiles files,
        LogScanner scanner,
        Action saved
    )
    {
        (_context, _settings, _positions, _tier, _files, _scanner) = (context, settings, positions, tier, files, scanner);
        (_saved, _saving) = (saved, new SerialWork(SaveFullTablesAsync));
    }

    public Task Idle => _saving.Idle;

    /// <summary>True if retention or compaction may have made a merge due.</summary>
    public bool HasLogMoved => _tidyAt != ReadMarks();

    public void RequestSave() => _saving.Request();

    /// <summary>Saves the full tables once their records are committed.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public async Task SaveAsync()
    {
        RequestSave();
        await Idle.ConfigureAwait(false);
        if (_saveFailure is { } failure)
        {
            throw new IOException(failure.Message, failure);
        }
    }

    /// <summary>Saves all committed tables on this thread, except for a small last one.</summary>
    public void SaveAll(KeyIndex index)
    {
        index.EndTable(UnsavedBytesMax);
        while (index.FullTable is { } table && table.To <= _positions.HighWatermark && _context.Space.Level < DiskLevel.Full)
        {
            Save(index, table);
        }
    }

    public bool IsMergeDue(KeyIndex index) => FindMerge(index) is not null;

    /// <summary>Deletes the runs below the log start offset, and returns the merge that is due, or null.</summary>
    public Func<Task>? FindMerge(KeyIndex index)
    {
        Marks marks = ReadMarks();
        if (index.Runs.TakeWhile(run => run.Scope.To <= marks.Start).ToArray() is [_, ..] expired)
        {
            Replace(index, expired, merged: null);
        }
        if (KeyRunMerge.Plan(index.Runs, marks.Start, marks.CleanedTo) is not { } merge)
        {
            _tidyAt = marks;
            return null;
        }
        DiskUsage usage = _context.Space.Usage;
        bool hasSpace = _context.Space.Level < DiskLevel.Full && (usage.TotalBytes == 0 || merge.SizeBytes < usage.FreeBytes / 2);
        return hasSpace ? () => MergeAsync(index, merge, marks.Start) : null;
    }

    private Marks ReadMarks() =>
        new(
            _positions.ReadableStart,
            Offset.Max(_positions.CleanedTo, new Offset(_tier.IsTiered ? _tier.Remote.Known?.CleanedTo ?? 0 : 0))
        );

    private async Task SaveFullTablesAsync()
    {
        try
        {
            while (await _context.Io.Flushes.RunAsync(DiskClaim.Bulk, TrySaveOldest).ConfigureAwait(false) is { } next)
            {
                await next.ConfigureAwait(false);
            }
            _saveFailure = null;
        }
        catch (IOException failure)
        {
            _saveFailure = failure;
        }
        catch (ObjectDisposedException)
        {
            // The log was closed, and its tables are gone.
            _saveFailure = null;
        }
    }

    // Returns null if no table is full. Otherwise, the task completes when it is worth trying again.
    private Task? TrySaveOldest()
    {
        KeyIndex? index;
        KeyTable? table;
        using (_files.Writer.Enter())
        {
            (index, table) = (_files.Current?.Keys, _files.Current?.Keys?.FullTable);
            if (index is null || table is null)
            {
                return null;
            }
            // A run has only committed records, so that a follower's truncation does not cost it a large, merged one.
            Task moved = _positions.WaitAsync(CancellationToken.None);
            if (table.To > _positions.HighWatermark)
            {
                return Task.WhenAny(moved, index.Disposed);
            }
        }
        if (_context.Space.Level >= DiskLevel.Full)
        {
            throw new IOException(_context.Space.Describe());
        }
        Save(index, table);
        _saved();
        return Task.CompletedTask;
    }

    private void Save(KeyIndex index, KeyTable table)
    {
        using KeyRunWriter writer = BeginRun(index);
        table.WriteTo(writer);
        writer.Finish(new KeyRunScope(table.From, table.To, index.Log.Epochs.EpochOf(table.To + -1), Offset.Zero));
        using (_files.Writer.Enter())
        {
            ObjectDisposedException.ThrowIf(index.IsDisposed, index);
            index.ReplaceFullTable(writer.Publish());
        }
    }

    private async Task MergeAsync(KeyIndex index, KeyRunMerge merge, Offset start)
    {
        OffsetSketch? kept = merge.PruneTo is null ? null : new OffsetSketch(merge.Runs.Sum(run => run.Count));
        for (Offset from = start; kept is not null && from < merge.PruneTo; )
        {
            ObjectDisposedException.ThrowIf(index.IsDisposed || _files.UseIfOpen() is null, index);
            LogScan piece = await _scanner.ReadAsync(from).ConfigureAwait(false);
            using RecordData data = piece.Data;
            await _context.Io.Keys.RunAsync(() => kept.Add(data.Bytes.Span)).ConfigureAwait(false);
            from = piece.Next;
        }
        await _context.Io.Keys.RunAsync(() => _files.KeepOpen(() => Merge(index, merge, start, kept))).ConfigureAwait(false);
    }

    private bool Merge(KeyIndex index, KeyRunMerge merge, Offset start, OffsetSketch? kept)
    {
        using (_files.Writer.Enter())
        {
            ObjectDisposedException.ThrowIf(index.IsDisposed, index);
            Array.ForEach(merge.Runs, run => run.Acquire());
        }
        try
        {
            using KeyRunWriter writer = BeginRun(index);
            merge.Write(writer, start, kept);
            using (_files.Writer.Enter())
            {
                ObjectDisposedException.ThrowIf(index.IsDisposed, index);
                Replace(index, merge.Runs, writer.Publish());
            }
            return true;
        }
        finally
        {
            Array.ForEach(merge.Runs, run => run.Release());
        }
    }

    // The directory is not flushed. If a crash loses a name, the index is rebuilt from there.
    private void Replace(KeyIndex index, KeyRun[] old, KeyRun? merged)
    {
        index.Replace(old, merged);
        foreach (KeyRun run in old.Where(run => run.Path != merged?.Path))
        {
            _context.Disk.Delete(run.Path);
        }
    }

    // Under the lock, so that no file is created while the directory is deleted.
    private KeyRunWriter BeginRun(KeyIndex index)
    {
        using (_files.Writer.Enter())
        {
            ObjectDisposedException.ThrowIf(index.IsDisposed, index);
            _context.Disk.CreateDirectory(_settings.Directory);
            return new KeyRunWriter(_context.Disk, index.Log.PathOf(_context.Keys.NextTemporaryName()), index);
        }
    }

    private sealed record Marks(Offset Start, Offset CleanedTo);
}
