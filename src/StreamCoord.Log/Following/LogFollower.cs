namespace StreamCoord.Log.Following;

/// <summary>Applies a leader's push to a follower's log.</summary>
/// <remarks>Except for <see cref="FollowAsync"/>, its methods run on an I/O thread and take the log's lock.</remarks>
internal sealed class LogFollower(LogContext context, PartitionLog owner, LogFlusher flusher)
{
    /// <summary>See <see cref="PartitionLog.FollowAsync"/>.</summary>
    public Task FollowAsync(FollowedChange change)
    {
        var work = new PendingFollow(this, change) { Claim = owner.Demand.Follow(change.Batches.Length, change.MustFlush) };
        owner.Demand.NoteWriter(client: null, change.Batches.Length);
        bool isPlainAppend = change.BeginAt == Offset.None && change.CutTo == Offset.None;
        bool isInRound = change.MustFlush && isPlainAppend && owner.FitsRound(change.Batches.Length);
        bool isAccepted = isInRound
            ? context.Io.Rounds.TryPost(work)
            : context.Io.Appends.TryDefer(work) is not null || context.Io.Appends.TryPost(work);
        ObjectDisposedException.ThrowIf(!isAccepted, owner);
        return work.Applied;
    }

    /// <summary>Applies a change without flushing it. Returns the log end offset.</summary>
    public Offset Apply(FollowedChange change)
    {
        FollowedBatches batches = FollowedBatches.Read(change.Batches);
        using (owner.Writer.Enter())
        {
            OpenLog log = owner.EnsureOpen();
            Check(log, change, batches);
            owner.Term.End(ErrorCode.NotLeaderOrFollower, "This replica is now a follower. Refresh metadata and retry.");
            owner.Transactions.Clear();
            log = CutEnd(CutBeginning(log, change), change.CutTo);
            if (log.StartOffset == log.EndOffset && batches.Headers is [var first, ..] && first.LeaderEpoch < log.Epochs.Latest)
            {
                // The deleted records were not the leader's. Behind them, its batch would look corrupt, because epochs never decrease.
                log = owner.ResetTo(log.StartOffset, log.ReadableStart, producers: null);
            }
            Append(log, batches);
            if (!change.MustFlush)
            {
                if (flusher.LimitUnflushed())
                {
                    owner.GuardDisk(log.FlushedOffset, log.Flush);
                    owner.Publish(log);
                }
                flusher.Arm(log);
            }
            return log.EndOffset;
        }
    }

    /// <summary>See <see cref="OpenLog.TryShareFlush"/>.</summary>
    public bool TryShareFlush()
    {
        using (owner.Writer.Enter())
        {
            return owner.Current?.TryShareFlush() != false;
        }
    }

    /// <summary>Makes the records below an offset durable.</summary>
    /// <exception cref="IOException">This flush failed, or one since <see cref="Apply"/>.</exception>
    public void FlushTo(Offset end)
    {
        using (owner.Writer.Enter())
        {
            // Closing a log flushes it.
            if (owner.Current is { } log)
            {
                owner.GuardDisk(log.FlushedOffset, log.Flush);
                owner.Publish(log);
            }
            if (owner.FlushedOffset < end)
            {
                throw new IOException($"The log was truncated to offset {owner.EndOffset} before the pushed batches were flushed.");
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
            return owner.ResetTo(start, readable, change.Producers);
        }
        owner.UnderLock(open => open.SetStartOffsets(readable, start));
        return log;
    }

    private OpenLog CutEnd(OpenLog log, Offset end)
    {
        if (end == Offset.None || end >= log.EndOffset)
        {
            return log;
        }
        owner.Truncate(end, ErrorCode.NotLeaderOrFollower, "The log was truncated to match the leader.");
        Offset? damaged = owner.EnsureOpen().DamagedLastBatch;
        if (damaged is { } from)
        {
            owner.Truncate(from, ErrorCode.NotLeaderOrFollower, "The log was truncated, so that the leader resends a damaged batch.");
        }
        log = owner.EnsureOpen();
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
        owner.GuardDisk(log.EndOffset, () => log.Appender.AppendFollowed(batches, owner.Config));
        owner.Demand.NoteWritten(batches.Bytes.Length);
        owner.Term.Observe(batches.Headers[^1].LeaderEpoch);
        owner.Publish(log);
    }
}
