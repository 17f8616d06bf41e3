using StreamCoord.Log.Appending;
using StreamCoord.Log.Reading;

namespace StreamCoord.Log.Following;

/// <summary>Applies a leader's push to a follower's log.</summary>
/// <remarks>The public methods are thread-safe and do not block. The others run on an I/O thread and take the log's lock.</remarks>
public sealed class LogFollower
{
    private readonly LogContext _context;
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;
    private readonly LogTerm _term;
    private readonly LogFiles _files;
    private readonly LogReads _reads;

    internal LogFollower(LogContext context, LogSettings settings, LogPositions positions, LogTerm term, LogFiles files, LogReads reads) =>
        (_context, _settings, _positions, _term, _files, _reads) = (context, settings, positions, term, files, reads);

    /// <summary>
    /// Applies a leader's push in one step; durable on completion if the change requires a flush. Ends any current term: a follower has no
    /// epoch of its own and accepts no appends.
    /// </summary>
    /// <exception cref="InvalidDataException">A batch is corrupt or does not continue the log. Nothing was changed.</exception>
    /// <exception cref="IOException">The disk failed and the log was truncated to a known good offset.</exception>
    public Task FollowAsync(FollowedChange change)
    {
        var work = new PendingFollow(this, change) { Claim = _files.Demand.Follow(change.Batches.Length, change.MustFlush) };
        _files.Demand.NoteWriter(client: null, change.Batches.Length);
        bool isPlainAppend = change.BeginAt == Offset.None && change.CutTo == Offset.None;
        bool isInRound = change.MustFlush && isPlainAppend && _files.FitsRound(change.Batches.Length);
        bool isAccepted = isInRound
            ? _context.Io.Rounds.TryPost(work)
            : _context.Io.Appends.TryDefer(work) is not null || _context.Io.Appends.TryPost(work);
        ObjectDisposedException.ThrowIf(!isAccepted, typeof(PartitionLog));
        return work.Applied;
    }

    /// <summary>Saves the records from an offset on as <see cref="DiscardedRecords"/>. Returns the file's path.</summary>
    /// <param name="from">The first offset that will be truncated.</param>
    /// <param name="epoch">The epoch of the leader that has other records there.</param>
    public Task<string> SaveTailAsync(Offset from, LeaderEpoch epoch) =>
        _context.Io.Reads.RunAsync(() =>
            _files.KeepOpen(() =>
                _context.Discarded!.Save(_settings.Directory, Offset.Max(from, _positions.Start), epoch, _reads.ReadForReplica)
            )
        );

    /// <summary>Applies a change without flushing it. Returns the log end offset.</summary>
    internal Offset Apply(FollowedChange change)
    {
        FollowedBatches batches = FollowedBatches.Read(change.Batches);
        using (_files.Writer.Enter())
        {
            OpenLog log = _files.EnsureOpen();
            Check(log, change, batches);
            _term.End(ErrorCode.NotLeaderOrFollower, "This replica is now a follower. Refresh metadata and retry.");
            _term.Transactions.Clear();
            log = CutEnd(CutBeginning(log, change), change.CutTo);
            if (log.StartOffset == log.EndOffset && batches.Headers is [var first, ..] && first.LeaderEpoch < log.Epochs.Latest)
            {
                // The deleted records were not the leader's. Behind them, its batch would look corrupt, because epochs never decrease.
                log = _files.ResetTo(log.StartOffset, log.ReadableStart, producers: null);
            }
            Append(log, batches);
            if (!change.MustFlush)
            {
                if (_files.Flusher.LimitUnflushed())
                {
                    _files.GuardDisk(log.FlushedOffset, log.Flush);
                    _files.Publish(log);
                }
                _files.Flusher.Arm(log);
            }
            return log.EndOffset;
        }
    }

    /// <summary>See <see cref="OpenLog.TryShareFlush"/>.</summary>
    internal bool TryShareFlush()
    {
        using (_files.Writer.Enter())
        {
            return _files.Current?.TryShareFlush() != false;
        }
    }

    /// <summary>Makes the records below an offset durable.</summary>
    /// <exception cref="IOException">This flush failed, or one since <see cref="Apply"/>.</exception>
    internal void FlushTo(Offset end)
    {
        using (_files.Writer.Enter())
        {
            // Closing a log flushes it.
            if (_files.Current is { } log)
            {
                _files.GuardDisk(log.FlushedOffset, log.Flush);
                _files.Publish(log);
            }
            if (_positions.Flushed < end)
            {
                throw new IOException($"The log was truncated to offset {_positions.End} before the pushed batches were flushed.");
            }
        }
    }

    private static void Check(OpenLog log, FollowedChange change, FollowedBatches batches)
    {
        // A log that is opened again loses a damaged end. Appending behind the old end would pass the loss off as a gap of compaction.
        if (log.EndOffset < change.PlannedFor)
        {
            throw new IOException($"The log ends at offset {log.EndOffset}, and the pushed batches need it to reach {change.PlannedFor}.");
        }
        Offset start = Offset.Max(log.StartOffset, change.BeginAt);
        Offset end = Offset.Max(log.EndOffset, start);
        end = change.CutTo == Offset.None ? end : Offset.Min(end, Offset.Max(change.CutTo, start));
        LeaderEpoch epochBefore = end == start ? LeaderEpoch.Unknown : log.Epochs.EpochOf(end + -1);
        bool isEmptied = start > log.EndOffset || (change.CutTo != Offset.None && change.CutTo < start);
        batches.CheckFollow(start, end, epochBefore, hasSegment: log.Segments.Length > 0 && !isEmptied);
    }

    private OpenLog CutBeginning(OpenLog log, FollowedChange change)
    {
        Offset start = change.BeginAt;
        if (start <= log.StartOffset)
        {
            return log;
        }
        Offset readable = Offset.Max(log.ReadableStart, Offset.Min(start, change.ReadableFrom ?? start));
        if (change.Producers is not null && change.CutTo == start)
        {
            log = CutEnd(log, start);
        }
        // The earlier batches may differ from the leader's, and then so does their producer state. They go only when the new start is
        // stored, because they may also be committed records that this replica is counted on for.
        if (start > log.EndOffset || (start == log.EndOffset && change.Producers is not null))
        {
            return _files.ResetTo(start, readable, change.Producers);
        }
        _files.UnderLock(open => open.SetStartOffsets(readable, start));
        return log;
    }

    private OpenLog CutEnd(OpenLog log, Offset end)
    {
        if (end == Offset.None || end >= log.EndOffset)
        {
            return log;
        }
        _files.Truncate(end, ErrorCode.NotLeaderOrFollower, "The log was truncated to match the leader.");
        Offset? damaged = _files.EnsureOpen().DamagedLastBatch;
        if (damaged is { } from)
        {
            _files.Truncate(from, ErrorCode.NotLeaderOrFollower, "The log was truncated, so that the leader resends a damaged batch.");
        }
        log = _files.EnsureOpen();
        // A damaged batch before the cut can go with it. Appending behind that would pass its absence off as a gap of compaction.
        return log.EndOffset < end && (damaged is not null || log.EndOffset >= log.GapsBelow)
            ? throw new IOException($"The log was truncated to offset {log.EndOffset} instead of {end}, because the next batch is damaged.")
            : log;
    }

    private void Append(OpenLog log, FollowedBatches batches)
    {
        if (batches.Headers.Count == 0)
        {
            return;
        }
        if (batches.FindLastGapEnd(log.EndOffset) is { } gapEnd)
        {
            log.AllowGapsBelow(gapEnd);
        }
        _files.GuardDisk(log.EndOffset, () => log.Appender.AppendFollowed(batches, _settings.Config));
        _files.Demand.NoteWritten(batches.Bytes.Length);
        _term.Observe(batches.Headers[^1].LeaderEpoch);
        _files.Publish(log);
    }
}
