using Microsoft.Extensions.Logging;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Compacts a log by key, as Kafka does. Retains the latest record of each key at its offset, and retains a tombstone for
/// <c>delete.retention.ms</c> after the first pass that sees it. Appends and reads continue; each group of segments is replaced atomically.
/// </summary>
/// <remarks>
/// One instance per pass, on the maintenance thread. Never rewrites a corrupt segment. The pass is safely abandoned if the log is closed or
/// truncated meanwhile.
/// </remarks>
internal sealed partial class Compactor(LogContext context, PartitionLog owner, OpenLog log, LogConfig config)
{
    private const int WriteBytes = 1024 * 1024;

    private readonly IoBudget _budget = new(context.Time, context.Options.MaintenanceBytesPerSecond);
    private readonly BatchCleaner _cleaner = new(config, context.Options.CompactionKeysMax, context.Now);

    /// <summary>True for a finished segment that may have gaps, and whose index an earlier release has written (ADR 0063).</summary>
    public static bool LacksAnchors(OpenLog log, Segment segment) =>
        segment.SizeBytes > 0 && segment.BaseOffset < log.GapsBelow && segment.Index.FindLastAnchor() is null;

    /// <summary>Carries out a plan.</summary>
    public void Run(CompactionPlan plan)
    {
        foreach (Segment segment in plan.Candidates)
        {
            context.Disk.PrepareRemoval(segment);
        }
        _cleaner.UseAborted(AbortedSearch.RangesFrom(log, Offset.Zero));
        long bytesBefore = log.SizeBytes;
        Offset mappedTo = MapKeys(plan);
        HashSet<Offset> indispensable = FindIndispensable(plan);
        foreach (IReadOnlyList<Segment> group in plan.Groups(mappedTo, config))
        {
            if (!RewriteGroup(group, mappedTo, indispensable))
            {
                return;
            }
        }
        bool current = WhileCurrent(() => log.SetCleanedTo(mappedTo));
        if (current)
        {
            LogCompacted(context.Logger, log.Directory, plan.DirtyFrom, mappedTo, bytesBefore, log.SizeBytes);
        }
    }

    private Offset MapKeys(CompactionPlan plan)
    {
        Offset mappedTo = plan.DirtyFrom;
        foreach (Segment segment in plan.Candidates.Where(segment => segment.NextOffset > plan.DirtyFrom))
        {
            using var scanner = segment.Scan(0, segment.BaseOffset);
            ScanResult result;
            while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
            {
                if (
                    result == ScanResult.Batch
                    && scanner.Header.NextOffset > plan.DirtyFrom
                    && !_cleaner.TryMap(scanner.Header, scanner.Bytes.Span)
                )
                {
                    return mappedTo;
                }
                mappedTo = Offset.Max(mappedTo, scanner.NextOffset);
                _budget.Use(scanner.NextPosition - scanner.Position);
            }
            mappedTo = Offset.Max(mappedTo, segment.NextOffset);
        }
        return mappedTo;
    }

    // Returns the last offsets of batches whose headers must be retained. Each producer's latest batch preserves its state. The final batch
    // prevents a gap before the log end or a replica's truncation point, where a shorter log would reuse offsets.
    private HashSet<Offset> FindIndispensable(CompactionPlan plan)
    {
        HashSet<Offset> last = [plan.Candidates[^1].NextOffset + -1];
        _ = WhileCurrent(() =>
        {
            foreach (ProducerEntry entry in log.Producers.Producers.Values.Where(entry => entry.Batches.Count > 0))
            {
                last.Add(entry.Batches[^1].LastOffset);
            }
        });
        return last;
    }

    private bool RewriteGroup(IReadOnlyList<Segment> group, Offset mappedTo, HashSet<Offset> indispensable)
    {
        string path = group[0].LogPath + SegmentFileName.CleanedSuffix;
        _cleaner.HasChanged = false;
        int? sizeBytes = WriteCleaned(group, path, mappedTo, indispensable);
        if (sizeBytes is not { } size || (group.Count == 1 && !_cleaner.HasChanged && !LacksAnchors(log, group[0])))
        {
            _cleaner.HasSeenAll &= sizeBytes is not null;
            context.Disk.DeleteInSteps(path);
            return true;
        }
        WriteCleanedAborts(group);
        // On a follower, a gap can lie between the group's last batch and the next segment.
        Offset next = log.SegmentsFrom(group[^1].BaseOffset)[1].BaseOffset;
        var merged = Segment.Finished(context.Disk, log.Directory, group[0].BaseOffset, size, next);
        using var replaced = new ReplacedFiles(context.Disk);
        bool exchanged = WhileCurrent(() =>
        {
            replaced.Hold(group);
            log.Replace(group, merged);
        });
        if (exchanged)
        {
            // Now, so that the anchors come from the pages that were just written.
            Seal(merged);
            replaced.FreeInSteps(_budget);
        }
        else
        {
            context.Disk.DeleteInSteps(path);
            context.Disk.Delete(group[0].AbortedPath + SegmentFileName.CleanedSuffix);
        }
        return exchanged;
    }

    private void Seal(Segment merged)
    {
        merged.EnsureSealed(config.IndexIntervalBytes);
        merged.Index.Flush();
    }

    // Consumers drop a producer's records from the start of an aborted transaction until its marker, so the index entry must be removed
    // along with the marker.
    private void WriteCleanedAborts(IReadOnlyList<Segment> group)
    {
        AbortedRange[] before = [.. group.SelectMany(segment => segment.Aborted.TryRead() ?? AbortedSearch.Rebuild(log, segment))];
        if (before.Length > 0 || group.Any(segment => context.Disk.Exists(segment.AbortedPath)))
        {
            AbortedIndex.Write(
                context.Disk,
                group[0].AbortedPath + SegmentFileName.CleanedSuffix,
                [.. before.Where(range => _cleaner.KeptMarkers.Contains(range.MarkerOffset))]
            );
        }
        else
        {
            // A failed pass may have left one, for another group.
            context.Disk.Delete(group[0].AbortedPath + SegmentFileName.CleanedSuffix);
        }
    }

    // Null when a segment of the group is damaged.
    private int? WriteCleaned(IReadOnlyList<Segment> group, string path, Offset mappedTo, HashSet<Offset> indispensable)
    {
        using ILogFile file = context.Disk.Open(path);
        file.SetLength(0);
        using var output = new PooledBuffer();
        long written = 0;
        foreach (Segment segment in group)
        {
            using var scanner = segment.Scan(0, segment.BaseOffset, epochs: log.Epochs);
            ScanResult result;
            while ((result = scanner.Next()) == ScanResult.Batch)
            {
                _cleaner.Clean(scanner.Header, scanner.Bytes.Span, mappedTo, indispensable, output);
                if (output.WrittenBytes >= WriteBytes)
                {
                    WriteOut(file, output, ref written);
                }
                _budget.Use(scanner.Header.SizeBytes);
                context.Metrics.Compacted(scanner.Header.SizeBytes);
            }
            // In the new segment, a hole would pass as a gap.
            DamagedRange? hole =
                result == ScanResult.End && segment.LacksEnd() ? LostRecords.FindHole(log, segment, scanner.NextOffset) : null;
            if (result != ScanResult.End || hole is not null)
            {
                LogSkipsDamaged(context.Logger, log.Directory, segment.FileName, scanner.Position, hole?.Reason ?? scanner.Problem);
                return null;
            }
        }
        WriteOut(file, output, ref written);
        return checked((int)written);
    }

    private void WriteOut(ILogFile file, PooledBuffer output, ref long written)
    {
        file.Write(output.WrittenSpan, written);
        // A producer's flush waits for earlier disk work, so unflushed data must not pile up.
        file.Flush();
        written += output.WrittenBytes;
        _budget.Use(output.WrittenBytes);
        output.Truncate(0);
    }

    // Runs the action under the log's lock. Returns false without running it if the log was closed or truncated during the pass.
    private bool WhileCurrent(Action action)
    {
        bool current = false;
        owner.UnderLock(open =>
        {
            current = open == log;
            if (current)
            {
                action();
            }
        });
        return current;
    }

    [LoggerMessage(
        LogEvents.Compacted,
        LogLevel.Information,
        "{Directory}: compacted offsets {From} up to {To}; the log size changed from {BytesBefore} to {BytesAfter} bytes."
    )]
    private static partial void LogCompacted(ILogger logger, string directory, Offset from, Offset to, long bytesBefore, long bytesAfter);

    [LoggerMessage(LogEvents.Damage, LogLevel.Error, "{Directory}: {File} is damaged at byte {Position} and is not compacted: {Reason}")]
    private static partial void LogSkipsDamaged(ILogger logger, string directory, string file, long position, string reason);
}
