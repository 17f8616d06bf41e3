using Microsoft.Extensions.Logging;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Reading;
using StreamCoord.Log.Segments;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Compacts a log by key, as Kafka does. Retains the latest record of each key at its offset, and retains a tombstone for
/// <c>delete.retention.ms</c> after the first pass that sees it. Appends and reads continue; each group of segments is replaced atomically.
/// </summary>
/// <remarks>
/// One instance per pass, whose steps run on the maintenance thread. Between two of them, retention may delete the oldest segments. Never
/// rewrites a corrupt segment, or one that would stay as it is. The pass can be abandoned after any step.
/// </remarks>
internal sealed partial class Compactor(LogContext context, LogFiles files, OpenLog log, LogConfig config, CompactionPlan plan)
{
    private readonly int _stepBytes = context.Options.CompactionStepBytes;
    private readonly BatchCleaner _cleaner = new(config, context.Options.EffectiveCompactionKeysMax, context.Now)
    {
        TombstonesStayFrom = log.Settings.Owner?.IsReplicaAway == true ? Offset.Zero : new(long.MaxValue),
        CleanedTo = plan.DirtyFrom,
        KeptMsMin = log.Settings.Owner?.KeepsTombstones == true ? long.MaxValue : log.Settings.Owner?.UnnoticedLagMs ?? 0,
    };

    // The map has the keys below this offset.
    private Offset _mappedTo = plan.DirtyFrom;
    private HashSet<Offset> _indispensable = [];

    // What the current step has read and written.
    private long _usedBytes;

    // Whether the current group has turned out to be damaged.
    private bool _isDamaged;

    /// <summary>True once the pass has compacted all of its plan.</summary>
    public bool HasCaughtUp { get; private set; }

    /// <summary>True for a finished segment that may have gaps, and whose index an earlier release has written (ADR 0063).</summary>
    public static bool LacksAnchors(OpenLog log, Segment segment) =>
        segment.SizeBytes > 0 && segment.BaseOffset < log.GapsBelow && segment.FindLastAnchor() is null;

    /// <summary>Carries out the plan, and yields the bytes that each step has read and written.</summary>
    public IEnumerable<long> ListSteps()
    {
        foreach (Segment segment in plan.Candidates)
        {
            context.Disk.PrepareRemoval(segment);
        }
        _cleaner.UseAborted(AbortedSearch.RangesFrom(log, Offset.Zero));
        long bytesBefore = log.SizeBytes;
        foreach (long usedBytes in MapKeys())
        {
            yield return usedBytes;
        }
        _indispensable = FindIndispensable();
        foreach (long usedBytes in plan.Groups(_mappedTo, config).TakeWhile(_ => !log.IsReleased).SelectMany(CompactGroup))
        {
            yield return usedBytes;
        }
        if (files.TryUnderLock(log, () => log.SetCleanedTo(_mappedTo)))
        {
            HasCaughtUp = _mappedTo >= plan.Candidates[^1].NextOffset;
            LogCompacted(context.Logger, log.Directory, plan.DirtyFrom, _mappedTo, bytesBefore, log.SizeBytes);
        }
        yield return EndStep();
    }

    private long EndStep()
    {
        (long usedBytes, _usedBytes) = (_usedBytes, 0);
        return usedBytes;
    }

    private bool IsDeleted(Segment segment) => segment.BaseOffset < log.Segments[0].BaseOffset;

    private IEnumerable<long> MapKeys()
    {
        foreach (Segment segment in plan.Candidates.Where(segment => segment.NextOffset > plan.DirtyFrom && !IsDeleted(segment)))
        {
            using Segment.Use use = segment.Acquire();
            using BatchScanner scanner = segment.Scan(0, segment.BaseOffset);
            while (!IsDeleted(segment) && scanner.Next() is var result && result is ScanResult.Batch or ScanResult.Damage)
            {
                if (
                    result == ScanResult.Batch
                    && scanner.Header.NextOffset > plan.DirtyFrom
                    && !_cleaner.TryMap(scanner.Header, scanner.Bytes.Span)
                )
                {
                    yield break;
                }
                _mappedTo = Offset.Max(_mappedTo, scanner.NextOffset);
                if ((_usedBytes += scanner.NextPosition - scanner.Position) >= _stepBytes)
                {
                    yield return EndStep();
                }
            }
            _mappedTo = Offset.Max(_mappedTo, segment.NextOffset);
        }
    }

    // Returns the last offsets of batches whose headers must be retained. Each producer's latest batch preserves its state. The final batch
    // prevents a gap before the log end or a replica's truncation point, where a shorter log would reuse offsets.
    private HashSet<Offset> FindIndispensable()
    {
        HashSet<Offset> last = [plan.Candidates[^1].NextOffset + -1];
        files.TryUnderLock(log, () =>
        {
            foreach (ProducerEntry entry in log.Producers.Producers.Values.Where(entry => entry.Batches.Count > 0))
            {
                last.Add(entry.Batches[^1].LastOffset);
            }
        });
        return last;
    }

    // Skipping what retention leaves of a group would keep records whose tombstones this pass then removes.
    private IEnumerable<long> CompactGroup(Segment[] planned)
    {
        for (Segment[] group = [.. planned.SkipWhile(IsDeleted)]; group.Length > 0; group = [.. group.SkipWhile(IsDeleted)])
        {
            using var replaced = new ReplacedFiles(context.Disk);
            bool isCut = false;
            foreach (long usedBytes in Rewrite(group, replaced))
            {
                yield return usedBytes;
                if (isCut = IsDeleted(group[0]))
                {
                    break;
                }
            }
            if (!isCut)
            {
                foreach (long usedBytes in replaced.FreeInSteps())
                {
                    yield return usedBytes;
                }
                yield break;
            }
            _cleaner.Restart();
        }
    }

    private IEnumerable<long> Rewrite(Segment[] group, ReplacedFiles replaced)
    {
        // A reader that opened a replaced segment's file after the swap would get the new one, so the files stay open until then.
        List<Segment.Use> uses = [];
        using var file = new CleanedFile(context.Disk, group[0]);
        bool isSwapping = false;
        try
        {
            Array.ForEach(group, segment => uses.Add(segment.Acquire()));
            (_cleaner.HasChanged, _isDamaged) = (group.Length > 1 || LacksAnchors(log, group[0]), false);
            foreach (long usedBytes in group.TakeWhile(_ => !_isDamaged).SelectMany(segment => Clean(segment, file)))
            {
                yield return usedBytes;
            }
            _cleaner.HasSeenAll &= !_isDamaged;
            if (_isDamaged || !_cleaner.HasChanged)
            {
                yield break;
            }
            file.Dispose();
            WriteCleanedAborts(group);
            // On a follower, a gap can lie between the group's last batch and the next segment.
            Offset next = log.SegmentsFrom(group[^1].BaseOffset)[1].BaseOffset;
            var merged = Segment.Finished(context.Disk, log.Directory, group[0].BaseOffset, file.SizeBytes, next);
            files.TryUnderLock(log, () =>
            {
                replaced.Hold(group);
                isSwapping = true;
                log.Replace(group, merged);
            });
            if (isSwapping)
            {
                // Now, so that the anchors come from the pages that were just written.
                Seal(merged);
            }
        }
        finally
        {
            uses.ForEach(use => use.Dispose());
            if (!isSwapping)
            {
                file.Delete();
            }
        }
    }

    // Writes nothing until a batch changes.
    private IEnumerable<long> Clean(Segment segment, CleanedFile file)
    {
        using var output = new PooledBuffer();
        using BatchScanner scanner = segment.Scan(0, segment.BaseOffset, epochs: log.Epochs);
        ScanResult result;
        while ((result = scanner.Next()) == ScanResult.Batch && !_isDamaged)
        {
            bool hadChanged = _cleaner.HasChanged;
            _cleaner.Clean(scanner.Header, scanner.Bytes.Span, _mappedTo, _indispensable, output);
            context.Metrics.Compacted(scanner.Header.SizeBytes);
            _usedBytes += scanner.Header.SizeBytes;
            if (!_cleaner.HasChanged)
            {
                output.Truncate(0);
            }
            foreach (long usedBytes in _cleaner.HasChanged && !hadChanged ? CopyStart(segment, scanner.Position, file) : [])
            {
                yield return usedBytes;
            }
            _usedBytes += output.WrittenBytes >= _stepBytes ? file.Take(output) : 0;
            if (_usedBytes >= _stepBytes)
            {
                yield return EndStep();
            }
        }
        // In the new segment, a hole would pass as a gap.
        DamagedRange? hole = result == ScanResult.End && segment.LacksEnd() ? LostRecords.FindHole(log, segment, scanner.NextOffset) : null;
        if (result != ScanResult.End || hole is not null)
        {
            NoteDamage(segment, scanner.Position, hole?.Reason ?? scanner.Problem);
        }
        else if (_cleaner.HasChanged && (output.WrittenBytes > 0 || !file.IsCreated))
        {
            _usedBytes += file.Take(output);
        }
    }

    // Copies the unchanged batches before a position. They are checked again, because they may come from the disk again.
    private IEnumerable<long> CopyStart(Segment segment, long endPosition, CleanedFile file)
    {
        using var output = new PooledBuffer();
        using BatchScanner scanner = segment.Scan(0, segment.BaseOffset, epochs: log.Epochs);
        while (file.SizeBytes < endPosition)
        {
            if (scanner.Next() != ScanResult.Batch)
            {
                NoteDamage(segment, scanner.Position, scanner.Problem);
                yield break;
            }
            output.Write(scanner.Bytes.Span[..scanner.Header.SizeBytes]);
            if (output.WrittenBytes >= _stepBytes || scanner.NextPosition == endPosition)
            {
                _usedBytes += 2L * file.Take(output);
                yield return EndStep();
            }
        }
    }

    private void NoteDamage(Segment segment, long position, string reason)
    {
        // A truncation looks the same.
        if (!_isDamaged && !log.IsReleased)
        {
            LogSkipsDamaged(context.Logger, log.Directory, segment.FileName, position, reason);
        }
        _isDamaged = true;
    }

    private void Seal(Segment merged)
    {
        using Segment.Use use = merged.Acquire();
        merged.EnsureSealed(config.IndexIntervalBytes);
        merged.Index.Flush();
    }

    // Consumers drop a producer's records from the start of an aborted transaction until its marker, so the index entry must be removed
    // along with the marker.
    private void WriteCleanedAborts(Segment[] group)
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

    [LoggerMessage(
        LogEvents.Compacted,
        LogLevel.Information,
        "{Directory}: compacted offsets {From} up to {To}; the log size changed from {BytesBefore} to {BytesAfter} bytes."
    )]
    private static partial void LogCompacted(ILogger logger, string directory, Offset from, Offset to, long bytesBefore, long bytesAfter);

    [LoggerMessage(LogEvents.Damage, LogLevel.Error, "{Directory}: {File} is damaged at byte {Position} and is not compacted: {Reason}")]
    private static partial void LogSkipsDamaged(ILogger logger, string directory, string file, long position, string reason);
}
