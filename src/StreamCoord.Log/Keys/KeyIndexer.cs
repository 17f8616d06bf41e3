using Microsoft.Extensions.Logging;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Keys;

/// <summary>
/// Keeps a log's <see cref="KeyIndex"/> in step with it, on leaders and followers alike: opens it, adds what is written, and builds what
/// is missing in the background.
/// </summary>
/// <remarks>Thread-safe, except for the methods that take an <see cref="OpenLog"/> or an index, which require the log's lock.</remarks>
internal sealed partial class KeyIndexer
{
    // An open reads this much of the log itself. That is enough after a crash, so requests then wait instead of being refused.
    private const long OpenScanBytesMax = 2L * KeyIndex.TableLogBytesMax;

    // Appends cause another attempt this long after a failure.
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogFiles _files;
    private readonly LogScanner _scanner;
    private readonly KeyRunKeeper _runs;
    private readonly SerialWork _building;

    // Why the last attempt failed, or null. Written by the background work; any thread may read it.
    private volatile Failure? _failure;

    // The end of the index while it is incomplete, otherwise -1. Kept while the log is closed. Volatile.
    private long _builtTo = -1;

    public KeyIndexer(LogContext context, LogSettings settings, LogPositions positions, LogTier tier, LogFiles files, LogScanner scanner)
    {
        (_context, _settings, _positions, _files, _scanner) = (context, settings, positions, files, scanner);
        _building = new SerialWork(BuildAsync);
        _runs = new KeyRunKeeper(context, settings, positions, tier, files, scanner, saved: _building.Request);
    }

    /// <summary>The number of offsets that the index lacks.</summary>
    public long LagOffsets => Volatile.Read(ref _builtTo) is >= 0 and var end ? Math.Max(_positions.End.Value - end, 1) : 0;

    /// <summary>Why the index cannot be completed, or null.</summary>
    public string? Obstacle => LagOffsets > 0 ? _failure?.Reason : null;

    /// <summary>Builds, merges or closes the index in the background, as the log and its configuration require.</summary>
    public void RequestUpkeep() => _building.Request();

    /// <summary>Completes when the background work has nothing left that it can do. For tests.</summary>
    public async Task WaitUntilIdleAsync()
    {
        while (Task.WhenAll(_runs.Idle, _building.Idle) is { IsCompleted: false } running)
        {
            await running.ConfigureAwait(false);
        }
    }

    /// <summary>Requests upkeep if retention or compaction has moved, or something is left. Does not open the log.</summary>
    public void Maintain()
    {
        if (_settings.Config.IndexesKeys && (LagOffsets > 0 || _failure is not null || _runs.HasLogMoved))
        {
            RequestUpkeep();
        }
    }

    /// <summary>Returns the index, which may be incomplete. Null if the topic has none, or its files cannot be read.</summary>
    public KeyIndex? Open(OpenLog log)
    {
        if (!_settings.Config.IndexesKeys)
        {
            log.DropKeys();
            return null;
        }
        if (log.Keys is null)
        {
            Load(log);
        }
        else if (!log.Keys.IsComplete && _failure is { } failure && _context.Time.GetElapsedTime(failure.At) > RetryPause)
        {
            RequestUpkeep();
        }
        return log.Keys;
    }

    /// <summary>Adds a batch that is about to be written.</summary>
    public void Follow(KeyIndex index, in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (index.IsComplete && !TryAdd(index, header, batch))
        {
            index.IsComplete = false;
            Volatile.Write(ref _builtTo, index.End.Value);
            RequestUpkeep();
        }
    }

    /// <summary>Saves what would take long to read again, before the log is closed.</summary>
    public void Close(KeyIndex index)
    {
        try
        {
            _runs.SaveAll(index);
        }
        catch (IOException failure)
        {
            NoteFailure(failure);
        }
    }

    /// <summary>Deletes a damaged run, so that it is built again. Takes the log's lock.</summary>
    public void Repair(DamagedRunException damage)
    {
        using (_files.Writer.Enter())
        {
            if (_files.Current is { Keys: { } index } log && index.Runs.Any(run => run.Path == damage.Path))
            {
                LogDamaged(_context.Logger, _settings.Label, damage.Path, damage.InnerException);
                log.DropKeys();
                _context.Disk.Delete(damage.Path);
                RequestUpkeep();
            }
        }
    }

    /// <summary>Says why a request cannot be served yet.</summary>
    public string DescribeWait() =>
        Obstacle is { } obstacle
            ? $"The partition's key index cannot be completed. {obstacle}"
            : $"The partition's key index is being built, and has {LagOffsets} offsets left. Retry.";

    // A failure of the index must not fail the appends that do not need it.
    private void Load(OpenLog log)
    {
        Volatile.Write(ref _builtTo, log.ReadableStart.Value);
        try
        {
            KeyIndex index = log.Keys = new KeyIndex(_context, log, KeyRunFiles.Load(_context.Disk, log));
            if (TryComplete(index, OpenScanBytesMax) && !_runs.IsMergeDue(index))
            {
                return;
            }
        }
        catch (IOException failure)
        {
            NoteFailure(failure);
            return;
        }
        RequestUpkeep();
    }

    // Indexes the rest of the log if it is small and on this disk. Under the log's lock, so that nothing is written meanwhile.
    private bool TryComplete(KeyIndex index, long scanBytesMax)
    {
        OpenLog log = index.Log;
        index.SkipTo(log.ReadableStart);
        Volatile.Write(ref _builtTo, index.End.Value);
        if (index.End < log.StartOffset || (index.End < log.EndOffset && LocalRanges.BytesFrom(log, index.End) > scanBytesMax))
        {
            return false;
        }
        while (index.End < log.EndOffset)
        {
            ReadOutcome read = LogReader.Read(log, index.End, log.EndOffset, LogScan.PieceBytes, _settings.Config);
            using RecordData data = read.Data;
            if (
                read.Damage is not null
                || read.IsStale
                || !TryAdd(index, new LogScan(data, data.Bytes.IsEmpty ? log.EndOffset : read.Next))
            )
            {
                return false;
            }
        }
        (index.IsComplete, _failure) = (true, null);
        Volatile.Write(ref _builtTo, -1);
        return true;
    }

    private bool TryAdd(KeyIndex index, LogScan piece)
    {
        for (
            var batches = new BatchSequence(piece.Data.Bytes.Span);
            batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch);

        )
        {
            if (!TryAdd(index, header, batch))
            {
                return false;
            }
        }
        index.SkipTo(piece.Next);
        return true;
    }

    private bool TryAdd(KeyIndex index, in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        KeyTable? full = index.FullTable;
        bool isAdded = index.TryAdd(header, batch);
        if (index.FullTable != full)
        {
            _runs.RequestSave();
        }
        return isAdded;
    }

    private async Task BuildAsync()
    {
        try
        {
            while (await _context.Io.Keys.RunAsync(FindWork).ConfigureAwait(false) is { } work)
            {
                await RunAsync(work).ConfigureAwait(false);
            }
            _failure = null;
        }
        catch (IOException failure)
        {
            NoteFailure(failure);
        }
        catch (ObjectDisposedException)
        {
            // The log was removed, or the silo is stopping.
        }
    }

    private async Task RunAsync(Func<Task> work)
    {
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (DamagedRunException damage)
        {
            await _context.Io.Keys.RunAsync(() => Repair(damage)).ConfigureAwait(false);
            throw;
        }
        catch (ObjectDisposedException)
        {
            // The log was closed or truncated. The next step opens it again, or fails too.
        }
    }

    // Returns the next step, or null. Merges come first, so that a long build does not leave thousands of runs.
    private Func<Task>? FindWork()
    {
        using (_files.Writer.Enter())
        {
            // A log must not be recovered before its replica has set the commit limit.
            if (_context.Keys.IsStopping || !_files.IsRecovered)
            {
                return null;
            }
            if (!_settings.Config.IndexesKeys)
            {
                // Maintenance deletes the files, because it runs only with the topic's real configuration.
                _files.Current?.DropKeys();
                _files.UnchangedSegments = null;
                return null;
            }
            OpenLog log = _files.EnsureOpen();
            KeyIndex index = log.Keys ?? Open(log) ?? throw new IOException(_failure?.Reason);
            if (_runs.FindMerge(index) is { } merge)
            {
                return merge;
            }
            if (index.IsComplete || TryComplete(index, LogScan.PieceBytes))
            {
                return null;
            }
            Offset from = index.End;
            return index.HasRoom ? () => ExtendAsync(index, from) : _runs.SaveAsync;
        }
    }

    private async Task ExtendAsync(KeyIndex index, Offset from)
    {
        Offset end = _positions.End;
        LogScan piece = await _scanner.ReadAsync(from).ConfigureAwait(false);
        using RecordData data = piece.Data;
        await _context
            .Io.Keys.RunAsync(() =>
            {
                using (_files.Writer.Enter())
                {
                    ObjectDisposedException.ThrowIf(index.IsDisposed, index);
                    _failure = null;
                    if (TryAdd(index, piece) && piece.Next >= end)
                    {
                        TryComplete(index, long.MaxValue);
                    }
                }
            })
            .ConfigureAwait(false);
    }

    private void NoteFailure(IOException failure)
    {
        if (_failure?.Reason != failure.Message && failure is not DamagedRunException)
        {
            LogFailed(_context.Logger, _settings.Label, failure.Message);
        }
        _failure = new Failure(failure.Message, _context.Time.GetTimestamp());
    }

    private sealed record Failure(string Reason, long At);

    [LoggerMessage(LogEvents.KeyIndexFailed, LogLevel.Warning, "{Directory}: the key index cannot be updated; retrying later. {Reason}")]
    private static partial void LogFailed(ILogger logger, string directory, string reason);

    [LoggerMessage(
        LogEvents.KeyIndexDamaged,
        LogLevel.Warning,
        "{Directory}: the key index file {Path} is damaged, and is being rebuilt from the log. Check the disk."
    )]
    private static partial void LogDamaged(ILogger logger, string directory, string path, Exception? cause);
}
