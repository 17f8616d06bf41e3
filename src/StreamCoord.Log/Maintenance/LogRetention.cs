using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// One round of retention, which also deletes files and expires producers. Runs on the maintenance thread, where it may come
/// between two steps of the log's <see cref="LogCompaction"/>.
/// </summary>
internal sealed partial class LogRetention(
    LogContext context,
    LogSettings settings,
    LogPositions positions,
    LogTier tier,
    LogFiles files,
    LogMaintenance maintenance,
    RecordHolds holds
)
{
    private readonly ClockReading _now = context.Now;
    private readonly LogConfig _config = settings.Config;
    private readonly bool _isDiskFull = context.Space.Level >= DiskLevel.Full;

    /// <summary>Runs the tasks that are due. After a disk failure, logs it and leaves the work to the next round.</summary>
    public void Run()
    {
        if (!_config.Compacts)
        {
            maintenance.Held.NoteUncompacted(HeldRange.None);
        }
        if (IsNothingDue())
        {
            return;
        }
        try
        {
            using LogFiles.OpenHold hold = files.HoldOpen(closesAfterwards: !files.IsOpen);
            Run(files.EnsureOpen());
        }
        catch (IOException exception)
        {
            LogFailed(context.Logger, exception, DiskErrors.Describe(exception));
        }
    }

    /// <summary>Loads the largest timestamps of the finished segments.</summary>
    public static void LearnTimes(OpenLog log, LogConfig config)
    {
        foreach (Segment segment in log.Segments.SkipLast(1))
        {
            if (segment.MaxTimestampMs < 0 && segment.TryAcquire())
            {
                try
                {
                    segment.EnsureSealed(config.IndexIntervalBytes);
                }
                finally
                {
                    segment.Release();
                }
            }
        }
    }

    [LoggerMessage(LogEvents.MaintenanceFailed, LogLevel.Error, "Log maintenance failed and will be retried: {Reason}")]
    public static partial void LogFailed(ILogger logger, Exception exception, string reason);

    private void Run(OpenLog log)
    {
        // Limits how long pages that another process has reloaded or changed are trusted.
        Array.ForEach(log.Segments, segment => segment.Validated.Clear());
        bool hasDeletedFiles = RemoveDeletedFiles(log);
        files.UnderLock(open => open.Producers.Expire(context.Options.ProducerIdExpirationMs, _now));
        LearnTimes(log, _config);
        Segment[] covered = [];
        files.UnderLock(open => covered = ApplyRetention(open, hasDeletedFiles, mayDefer: true));
        if (covered.Length > 0)
        {
            Array.ForEach(covered, context.Disk.PrepareRemoval);
            // That can take seconds, in which the retention may have been raised.
            if (!ReferenceEquals(settings.Config, _config))
            {
                return;
            }
            files.UnderLock(open => ApplyRetention(open, hasDeletedFiles, mayDefer: false));
        }
        if (_isDiskFull)
        {
            RemoveDeletedFiles(log);
        }
    }

    // Decides from memory, so that idle logs are not opened in every round.
    private bool IsNothingDue()
    {
        using (files.Writer.Enter())
        {
            return !files.IsOpen && files.UnchangedSegments is { } segments && CountDue(segments).Count == 0;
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
            else if (IsObsolete(log, entry.Name))
            {
                context.Disk.Delete(log.PathOf(entry.Name));
            }
            hasAny |= isDeleted;
        }
        return hasAny;
    }

    // A crash can leave a snapshot that was replaced.
    private bool IsObsolete(OpenLog log, string name) =>
        SegmentFileName.TryParse(name, SegmentFileName.SnapshotSuffix, out Offset offset)
            ? log.Segments is [var first, ..] && offset < first.BaseOffset
            : !_config.IndexesKeys && name.EndsWith(KeyRunLayout.Suffix, StringComparison.Ordinal);

    // Returns the due segments that are in the write-ahead log, if it has deferred the deletion because of them.
    private Segment[] ApplyRetention(OpenLog log, bool hasDeletedFiles, bool mayDefer)
    {
        RollForTier(log);
        // The log may have been reopened since its timestamps were loaded outside the lock.
        LearnTimes(log, _config);
        SegmentFacts[] facts =
        [
            .. log.Segments.Select(segment => new SegmentFacts(segment.NextOffset, segment.SizeBytes, segment.ReadNewestMs(_now.NowMs))
            {
                WrittenMs = (tier.IsTiered && segment.MaxTimestampMs > _now.NowMs ? segment.ReadModifiedMs() : null) ?? long.MaxValue,
            }),
        ];
        (int count, bool staysReadable) = CountDue(facts);
        files.UnchangedSegments = count == 0 && !hasDeletedFiles ? facts : null;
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

    // Counts the oldest segments that may leave the disk. StaysReadable is true if their records have not expired, and are read from the
    // tier afterwards. While the oldest records are only in the tier, the leader applies the total retention there.
    private (int Count, bool StaysReadable) CountDue(SegmentFacts[] segments)
    {
        bool isAllLocal = !tier.IsRemote(positions.ReadableStart);
        int expired = isAllLocal ? CountExpired(segments) : 0;
        if (expired > 0 || (isAllLocal && !tier.IsTiered))
        {
            return (expired, false);
        }
        int uploaded = CountUploaded(Offset.Min(tier.TieredEnd, positions.HighWatermark));
        return (
            uploaded > 0 && tier.ReadBack is { } check ? CountUploaded(check.Allow(segments[uploaded - 1].NextOffset)) : uploaded,
            true
        );

        int CountUploaded(Offset end) => Retention.CountUploaded(segments, positions.Start, end, _config, _now);
    }

    private int CountExpired(SegmentFacts[] segments)
    {
        Offset start = Offset.Max(positions.ReadableStart, holds.FindFinished(_config));
        int due = Retention.CountExpired(segments, start, positions.HighWatermark, _config, _now);
        if (Offset.Min(maintenance.ExpiresBelow, positions.HighWatermark) is var limit && limit > start)
        {
            due = Math.Max(due, Retention.CountExpired(segments, start, limit, _config with { Mirror = null }, _now));
        }
        int unreadable = segments.Take(due).Count(segment => segment.NextOffset <= start);
        (int released, HeldRange held) = holds.Release([.. segments[unreadable..due].Select(each => (each.NextOffset, each.SizeBytes))]);
        maintenance.Held.NoteExpired(held);
        return LeaveToBackups(segments[..(unreadable + released)]);
    }

    // Returns how many of the due segments no backup needs. Producers need the space more than a backup does.
    private int LeaveToBackups(SegmentFacts[] due)
    {
        int CountUnneeded() =>
            maintenance.BackupNeedsFrom is { } needed
                ? due.Count(each => each.NextOffset <= Offset.Max(needed, positions.ReadableStart))
                : due.Length;

        if (_isDiskFull && CountUnneeded() < due.Length)
        {
            context.Pause.Break(settings.Key, due[^1].NextOffset);
        }
        return CountUnneeded();
    }

    // Only whole segments are deleted, so one must not be much larger or older than the local retention.
    private void RollForTier(OpenLog log)
    {
        if (_config.Uploads && log.Segments is [.., { SizeBytes: > 0 } active] && active.BaseOffset < tier.TieredEnd)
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

    [LoggerMessage(
        LogEvents.Retained,
        LogLevel.Information,
        "{Directory}: retention deleted {Count} segments with {SizeBytes} bytes; the log starts at offset {StartOffset}."
    )]
    private static partial void LogRetained(ILogger logger, string directory, int count, long sizeBytes, Offset startOffset);
}
