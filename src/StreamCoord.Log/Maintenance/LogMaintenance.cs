using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// One round of log maintenance: file deletion, producer expiration, retention and compaction. Runs on the maintenance thread.
/// </summary>
internal sealed partial class LogMaintenance(LogContext context, PartitionLog owner, RecordHolds holds)
{
    private readonly ClockReading _now = context.Now;
    private readonly LogConfig _config = owner.Config;
    private readonly bool _isDiskFull = context.Space.Level >= DiskLevel.Full;

    // Compacting a tiered log here could drop a tombstone whose key is still in the tier.
    private bool CompactsHere => _config.Compacts && !owner.IsTiered && !owner.IsRemote(owner.StartOffset);

    /// <summary>
    /// Runs the tasks that are due, unless maintenance is paused. After a disk failure, logs it and leaves the work to the next round.
    /// </summary>
    public void Run()
    {
        if (!_config.Compacts)
        {
            owner.Held.NoteUncompacted(0);
        }
        if (IsNothingDue())
        {
            return;
        }
        Run(log =>
        {
            // Limits how long pages that another process has reloaded or changed are trusted.
            Array.ForEach(log.Segments, segment => segment.Validated.Clear());
            bool hasDeletedFiles = RemoveDeletedFiles(log);
            owner.UnderLock(open => open.Producers.Expire(context.Options.ProducerIdExpirationMs, _now));
            LearnTimes(log);
            Segment[] covered = [];
            owner.UnderLock(open => covered = ApplyRetention(open, hasDeletedFiles, mayDefer: true));
            if (covered.Length > 0)
            {
                Array.ForEach(covered, context.Disk.PrepareRemoval);
                // That can take seconds, in which a backup may have begun, or the retention may have been raised.
                if (context.Pause.IsOn || !ReferenceEquals(owner.Config, _config))
                {
                    return;
                }
                owner.UnderLock(open => ApplyRetention(open, hasDeletedFiles, mayDefer: false));
            }
            if (_isDiskFull)
            {
                RemoveDeletedFiles(log);
            }
            Compact();
        });
    }

    /// <summary>Runs only the compaction step.</summary>
    public void RunCompaction() => Run(_ => Compact());

    private void Run(Action<OpenLog> work)
    {
        if (context.Pause.IsOn)
        {
            return;
        }
        bool wasOpen = owner.IsOpen;
        try
        {
            owner.KeepOpen(() =>
            {
                work(owner.EnsureOpen());
                return true;
            });
        }
        catch (IOException exception)
        {
            LogFailed(context.Logger, exception, DiskErrors.Describe(exception));
        }
        finally
        {
            if (!wasOpen)
            {
                owner.CloseUnlessBusy();
            }
        }
    }

    // Decides from memory, so that idle logs are not opened in every round.
    private bool IsNothingDue()
    {
        using (owner.Writer.Enter())
        {
            return !owner.IsOpen && !CompactsHere && owner.UnchangedSegments is { } segments && CountDue(segments).Count == 0;
        }
    }

    // Returns whether there were any, including those whose delay has not elapsed.
    private bool RemoveDeletedFiles(OpenLog log)
    {
        bool hasAny = false;
        foreach (DiskEntry entry in context.Disk.List(log.Directory))
        {
            bool isDeleted = SegmentFileName.TryParseDeleted(entry.Name, out long sinceMs);
            if (isDeleted && _isDiskFull)
            {
                // The space is needed now. Unlike shrinking, this does not disturb readers that still have the file open.
                context.Disk.Delete(log.PathOf(entry.Name));
            }
            else if (isDeleted && _now.AgeMs(sinceMs) >= _config.FileDeleteDelayMs)
            {
                context.Disk.DeleteInSteps(log.PathOf(entry.Name));
            }
            else if (!_config.IndexesKeys && entry.Name.EndsWith(KeyRunLayout.Suffix, StringComparison.Ordinal))
            {
                context.Disk.Delete(log.PathOf(entry.Name));
            }
            hasAny |= isDeleted;
        }
        return hasAny;
    }

    private void LearnTimes(OpenLog log)
    {
        foreach (Segment segment in log.Segments.SkipLast(1))
        {
            if (segment.TryAcquire())
            {
                try
                {
                    segment.EnsureSealed(_config.IndexIntervalBytes);
                }
                finally
                {
                    segment.Release();
                }
            }
        }
    }

    // Returns the due segments that are in the write-ahead log, if it has deferred the deletion because of them.
    private Segment[] ApplyRetention(OpenLog log, bool hasDeletedFiles, bool mayDefer)
    {
        RollForTier(log);
        // The log may have been reopened since its timestamps were loaded outside the lock.
        LearnTimes(log);
        SegmentFacts[] facts =
        [
            .. log.Segments.Select(segment => new SegmentFacts(segment.NextOffset, segment.SizeBytes, segment.ReadNewestMs(_now.NowMs))
            {
                WrittenMs = (owner.IsTiered && segment.MaxTimestampMs > _now.NowMs ? segment.Log.ModifiedMs : null) ?? long.MaxValue,
            }),
        ];
        (int count, bool staysReadable) = CountDue(facts);
        owner.UnchangedSegments = count == 0 && !hasDeletedFiles && !CompactsHere ? facts : null;
        if (count == 0)
        {
            return [];
        }
        if (count == log.Segments.Length)
        {
            log.Roll();
        }
        if (mayDefer && Array.FindAll(log.Segments[..count], context.Disk.IsCovered) is [_, ..] covered)
        {
            return covered;
        }
        long sizeBytes = facts.Take(count).Sum(segment => segment.SizeBytes);
        log.DeleteOldest(count, _now.NowMs, staysReadable);
        if (!staysReadable)
        {
            LogRetained(context.Logger, log.Label, count, sizeBytes, log.StartOffset);
        }
        return [];
    }

    // While the oldest records are only in the tier, the leader applies the total retention there.
    private (int Count, bool StaysReadable) CountDue(SegmentFacts[] segments)
    {
        bool isAllLocal = !owner.IsRemote(owner.StartOffset);
        int expired = isAllLocal ? CountExpired(segments) : 0;
        if (expired > 0 || (isAllLocal && !owner.IsTiered))
        {
            return (expired, false);
        }
        int uploaded = CountUploaded(Offset.Min(owner.TieredEnd, owner.HighWatermark));
        return (
            uploaded > 0 && owner.ReadBack is { } check ? CountUploaded(check.Allow(segments[uploaded - 1].NextOffset)) : uploaded,
            true
        );

        int CountUploaded(Offset end) => Retention.CountUploaded(segments, owner.LocalStartOffset, end, _config, _now);
    }

    private int CountExpired(SegmentFacts[] segments)
    {
        Offset start = Offset.Max(owner.StartOffset, holds.FindFinished(_config));
        int due = Retention.CountExpired(segments, start, owner.HighWatermark, _config, _now);
        int unreadable = segments.Take(due).Count(segment => segment.NextOffset <= start);
        (int released, long heldBytes) = holds.Release([.. segments[unreadable..due].Select(each => (each.NextOffset, each.SizeBytes))]);
        owner.Held.NoteExpired(heldBytes);
        return unreadable + released;
    }

    // Only whole segments are deleted, so one must not be much larger or older than the local retention.
    private void RollForTier(OpenLog log)
    {
        if (_config.Uploads && log.Segments is [.., { SizeBytes: > 0 } active] && active.BaseOffset < owner.TieredEnd)
        {
            long ageMs = Math.Max(log.ActiveAgeMs, active.FirstTimestampMs < 0 ? 0 : _now.AgeMs(active.FirstTimestampMs));
            if (
                (_config.LocalRetentionMs >= 0 && ageMs > _config.LocalRetentionMs)
                || (_config.LocalRetentionBytes >= 0 && active.SizeBytes > _config.LocalRetentionBytes)
            )
            {
                log.Roll();
            }
        }
    }

    private void Compact()
    {
        // Compaction first writes a new segment, which must not take the space that the service's own state needs.
        if (
            !CompactsHere
            || (_isDiskFull && Math.Min(owner.EnsureOpen().SizeBytes, _config.SegmentBytes) > context.Space.Usage.FreeBytes / 2)
        )
        {
            return;
        }
        owner.UnderLock(RollOverdue);
        OpenLog log = owner.EnsureOpen();
        Offset end = owner.EndOffset;
        try
        {
            (CompactionPlan? plan, long dueInMs, bool anchors) = Plan(log);
            if (plan is not null)
            {
                new Compactor(context, owner, log, _config).Run(plan);
            }
            // One complete pass must do, because a damaged segment is never rewritten.
            owner.IsAnchored = anchors;
            owner.LastLook = new CompactionLook(
                end,
                _config,
                dueInMs > long.MaxValue - _now.SteadyMs ? long.MaxValue : _now.SteadyMs + dueInMs
            );
        }
        catch (ObjectDisposedException) when (log.IsReleased)
        {
            // The log was closed, truncated or removed during the pass. Recovery deletes the unfinished files.
        }
    }

    private (CompactionPlan? Plan, long DueInMs, bool Anchors) Plan(OpenLog log)
    {
        LearnTimes(log);
        if (_config.MaxCompactionLagMs < long.MaxValue)
        {
            foreach (Segment segment in log.Segments.SkipLast(1).Where(segment => segment.NextOffset > log.CleanedTo))
            {
                segment.EnsureFirstTimestamp();
            }
        }
        Segment[] dirty = [.. log.Segments.SkipLast(1).Where(segment => segment.NextOffset > log.CleanedTo)];
        (int released, long heldBytes) = holds.Release([.. dirty.Select(segment => (segment.NextOffset, (long)segment.SizeBytes))]);
        owner.Held.NoteUncompacted(heldBytes);
        Offset limit = Offset.Min(owner.LastStableOffset, owner.CompactionLimit);
        limit = released < dirty.Length ? Offset.Min(limit, dirty[released].BaseOffset) : limit;
        Segment? outdated = owner.IsAnchored ? null : log.Segments.SkipLast(1).LastOrDefault(each => Compactor.LacksAnchors(log, each));
        CompactionPlan? plan = CompactionPlan.Make(log.Segments, log.CleanedTo, limit, outdated, _config, _now);
        bool anchors = outdated is null || plan?.Candidates.Contains(outdated) == true;
        // A pass may leave something for the next one.
        return (plan, plan is null ? CompactionPlan.DueInMs(log.Segments, log.CleanedTo, limit, _config, _now) : 0, anchors);
    }

    private void RollOverdue(OpenLog log)
    {
        if (
            _config.MaxCompactionLagMs < long.MaxValue
            && log.Segments is [.., { SizeBytes: > 0 } active]
            && _now.AgeMs(active.FirstTimestampMs) > _config.MaxCompactionLagMs
        )
        {
            log.Roll();
        }
    }

    [LoggerMessage(LogEvents.MaintenanceFailed, LogLevel.Error, "Log maintenance failed and will be retried: {Reason}")]
    private static partial void LogFailed(ILogger logger, Exception exception, string reason);

    [LoggerMessage(
        LogEvents.Retained,
        LogLevel.Information,
        "{Directory}: retention deleted {Count} segments with {SizeBytes} bytes; the log starts at offset {StartOffset}."
    )]
    private static partial void LogRetained(ILogger logger, string directory, int count, long sizeBytes, Offset startOffset);
}
