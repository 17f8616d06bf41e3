using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// One round of log maintenance: file deletion, producer expiration, retention and compaction. Runs on the maintenance thread.
/// </summary>
internal sealed partial class LogMaintenance(LogContext context, PartitionLog owner)
{
    private readonly ClockReading _now = context.Now;
    private readonly LogConfig _config = owner.Config;
    private readonly bool _isDiskFull = context.Space.Level >= DiskLevel.Full;

    /// <summary>
    /// Runs the tasks that are due, unless maintenance is paused. After a disk failure, logs it and leaves the work to the next round.
    /// </summary>
    public void Run()
    {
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
            owner.UnderLock(open => ApplyRetention(open, hasDeletedFiles));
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
        lock (owner.Writer)
        {
            return !owner.IsOpen
                && !_config.Compacts
                && owner.UnchangedSegments is { } segments
                && Retention.CountExpired(segments, owner.StartOffset, owner.HighWatermark, _config, _now) == 0;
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

    private void ApplyRetention(OpenLog log, bool hasDeletedFiles)
    {
        // The log may have been reopened since its timestamps were loaded outside the lock.
        LearnTimes(log);
        SegmentFacts[] facts =
        [
            .. log.Segments.Select(segment => new SegmentFacts(segment.NextOffset, segment.SizeBytes, segment.ReadNewestMs(_now.NowMs))),
        ];
        int count = Retention.CountExpired(facts, log.StartOffset, owner.HighWatermark, _config, _now);
        owner.UnchangedSegments = count == 0 && !hasDeletedFiles && !_config.Compacts ? facts : null;
        if (count == 0)
        {
            return;
        }
        if (count == log.Segments.Length)
        {
            log.Roll();
        }
        long sizeBytes = facts.Take(count).Sum(segment => segment.SizeBytes);
        log.DeleteOldest(count, _now.NowMs);
        LogRetained(context.Logger, log.Label, count, sizeBytes, log.StartOffset);
    }

    private void Compact()
    {
        // Compaction first writes a new segment, which must not take the space that the service's own state needs.
        if (
            !_config.Compacts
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
            (CompactionPlan? plan, long dueInMs) = Plan(log);
            if (plan is not null)
            {
                new Compactor(context, owner, log, _config).Run(plan);
            }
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

    private (CompactionPlan? Plan, long DueInMs) Plan(OpenLog log)
    {
        LearnTimes(log);
        if (_config.MaxCompactionLagMs < long.MaxValue)
        {
            foreach (Segment segment in log.Segments.SkipLast(1).Where(segment => segment.NextOffset > log.CleanedTo))
            {
                segment.EnsureFirstTimestamp();
            }
        }
        Offset limit = Offset.Min(owner.LastStableOffset, owner.CompactionLimit);
        CompactionPlan? plan = CompactionPlan.Make(log.Segments, log.CleanedTo, limit, _config, _now);
        // A pass may leave something for the next one.
        return (plan, plan is null ? CompactionPlan.DueInMs(log.Segments, log.CleanedTo, limit, _config, _now) : 0);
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
