using StreamCoord.Clocks;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Space;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// One turn of a log at compaction: plans a pass, and runs it in short steps. The maintenance thread does other work between the steps and
/// while they are throttled, so retention never waits for a pass. Used once, and only one for each log at a time.
/// </summary>
internal sealed class LogCompaction(
    LogContext context,
    LogSettings settings,
    LogPositions positions,
    LogTier tier,
    LogFiles files,
    LogMaintenance maintenance,
    RecordHolds holds,
    long passBytesMax
)
{
    private readonly ClockReading _now = context.Now;
    private readonly LogConfig _config = settings.Config;

    // Only the steps use these two, one after the other.
    private OpenLog? _log;
    private CompactionOutcome _outcome = CompactionOutcome.Behind;

    // Compacting a tiered log here could drop a tombstone whose key is still in the tier.
    private bool CompactsHere => settings.Config.Compacts && !tier.IsTiered && !tier.IsRemote(positions.ReadableStart);

    /// <summary>After a disk failure, logs it and leaves the work to the next turn.</summary>
    public async Task<CompactionOutcome> RunAsync()
    {
        if (!CompactsHere)
        {
            return CompactionOutcome.CaughtUp;
        }
        using IEnumerator<long> steps = ListSteps().GetEnumerator();
        while (await context.Io.Maintenance.RunAsync(() => TryStep(steps)))
        {
            await context.CompactionBudget.UseAsync(steps.Current);
        }
        return _outcome;
    }

    private bool TryStep(IEnumerator<long> steps)
    {
        try
        {
            if (_log?.IsReleased != true && CompactsHere)
            {
                return steps.MoveNext();
            }
            // Here, because it closes and deletes files.
            steps.Dispose();
        }
        catch (IOException exception)
        {
            LogRetention.LogFailed(context.Logger, exception, DiskErrors.Describe(exception));
        }
        catch (ObjectDisposedException) when (_log is { IsReleased: true })
        {
            // The log was closed, truncated or removed during the step. Recovery deletes the unfinished files.
        }
        return false;
    }

    // Yields the bytes that each step has read and written.
    private IEnumerable<long> ListSteps()
    {
        using LogFiles.OpenHold hold = files.HoldOpen(closesAfterwards: !files.IsOpen);
        if (LacksRoom(files.EnsureOpen()))
        {
            yield break;
        }
        files.UnderLock(RollOverdue);
        (OpenLog log, Offset end, int changes) = (_log = files.EnsureOpen(), positions.End, maintenance.Changes);
        // Opening the log has shown where its records start.
        (CompactionPlan? plan, long dueInMs, bool anchors) = CompactsHere ? Plan(log) : (null, long.MaxValue, maintenance.IsAnchored);
        // After the plan, because a backup that begins later also has every record that replaces another in this pass.
        if (plan is not null && (maintenance.BackupNeedsFrom is not null || plan.SizeBytes > passBytesMax))
        {
            _outcome = plan.SizeBytes > passBytesMax ? CompactionOutcome.TooLarge : CompactionOutcome.Behind;
            yield break;
        }
        Compactor? pass = plan is null ? null : new Compactor(context, files, log, _config, plan);
        maintenance.History.NotePass(plan?.Candidates.Max(segment => segment.MaxTimestampMs) ?? -1, _config, _now);
        foreach (long usedBytes in pass?.ListSteps() ?? [])
        {
            yield return usedBytes;
        }
        _outcome = pass is { HasCaughtUp: false } ? CompactionOutcome.Behind : CompactionOutcome.CaughtUp;
        // One complete pass must do, because a damaged segment is never rewritten.
        maintenance.IsAnchored = anchors;
        maintenance.LastLook = new CompactionLook(
            end,
            changes,
            _config,
            dueInMs > long.MaxValue - _now.SteadyMs ? long.MaxValue : _now.SteadyMs + dueInMs
        );
    }

    // Compaction first writes a new segment, which must not take the space that the service's own state needs.
    private bool LacksRoom(OpenLog log) =>
        context.Space.Level >= DiskLevel.Full && Math.Min(log.SizeBytes, _config.SegmentBytes) > context.Space.Usage.FreeBytes / 2;

    private (CompactionPlan? Plan, long DueInMs, bool Anchors) Plan(OpenLog log)
    {
        LogRetention.LearnTimes(log, _config);
        Segment[] dirty = [.. log.Segments.SkipLast(1).Where(segment => segment.NextOffset > log.CleanedTo)];
        if (_config.MaxCompactionLagMs < long.MaxValue)
        {
            Array.ForEach(dirty, segment => segment.EnsureFirstTimestamp());
        }
        (int released, HeldRange held) = holds.Release([.. dirty.Select(segment => (segment.NextOffset, (long)segment.SizeBytes))]);
        maintenance.Held.NoteUncompacted(held);
        Offset limit = Offset.Min(positions.LastStable, maintenance.CompactionLimit);
        limit = released < dirty.Length ? Offset.Min(limit, dirty[released].BaseOffset) : limit;
        Segment? outdated = maintenance.IsAnchored
            ? null
            : log.Segments.SkipLast(1).LastOrDefault(each => Compactor.LacksAnchors(log, each));
        CompactionPlan? plan = CompactionPlan.Make(
            log.Segments,
            log.CleanedTo,
            (limit, maintenance.History.BytesMax),
            outdated,
            _config,
            _now
        );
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
}
