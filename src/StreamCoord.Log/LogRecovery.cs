using Microsoft.Extensions.Logging;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log;

/// <summary>
/// Builds an <see cref="OpenLog"/> from a partition's files, keeping the valid prefix and truncating a torn tail. Scans the active segment
/// from the latest producer snapshot, which leaves little or nothing to scan after a clean shutdown.
/// </summary>
/// <remarks>
/// Corrupt bytes followed by valid batches are not a torn tail, because the later batches may have been acknowledged. The bytes stay in
/// place, and reads of that range return an error.
/// </remarks>
internal static partial class LogRecovery
{
    private static readonly Offset NoLimit = new(long.MaxValue);

    /// <summary>Opens the log in a directory; an absent or empty directory is an empty log.</summary>
    /// <param name="context">The shared log services.</param>
    /// <param name="directory">The log's directory.</param>
    /// <param name="isFirst">True on the first open in this process, when the files may have been modified externally.</param>
    /// <param name="create">Returns an empty log, whose flushed offset says what this process has already flushed.</param>
    public static OpenLog Open(LogContext context, string directory, bool isFirst, Func<OpenLog> create)
    {
        IReadOnlyList<DiskEntry> files = RemoveLeftovers(context, directory);
        List<Segment> segments = SegmentFiles.FindSegments(context, directory, files);
        OpenLog log = create();
        bool isKept = false;
        try
        {
            Load(context, log, segments);
            if (!LostRecords.KeepEnd(context, log, files))
            {
                if (isFirst)
                {
                    NoteHoles(context, log);
                }
                isKept = true;
                return log;
            }
        }
        finally
        {
            if (!isKept)
            {
                segments.Union(log.Segments).ToList().ForEach(segment => segment.Retire());
            }
        }
        return Open(context, directory, isFirst: true, create);
    }

    private static void Load(LogContext context, OpenLog log, List<Segment> segments)
    {
        (string directory, LogConfig config) = (log.Directory, log.Settings.Config);
        LogState? state = LogState.TryRead(context.Disk, directory);
        // With a tier, the records of lost segments may still be readable. In doubt, another replica refills this one.
        if (state is { RemoteStart: null } && !(log.Settings.IsOnlyReplica ? log.Tier.MayBeTiered : log.Tier.IsTiered))
        {
            LostRecords.KeepStart(context.Disk, directory, segments, state);
        }
        Offset first = segments.Count == 0 ? Offset.Zero : segments[0].BaseOffset;
        Offset start = Offset.Max(first, state?.StartOffset ?? Offset.Zero);
        Offset end = segments.Count == 0 ? start : RecoverTail(context, log, segments, state, config);
        if (end < start)
        {
            // All remaining records are below the start offset, so restart the log there.
            segments.ForEach(segment => SegmentFiles.DeleteFiles(context, segment));
            segments.Clear();
            SegmentFiles.DeleteSnapshots(context, directory, above: Offset.None, except: start);
        }
        if (segments.Count == 0)
        {
            log.Epochs.Restore(state?.Epochs ?? []);
            log.Epochs.TruncateTo(start);
            // A replica that starts after the tier's records was given their producer state.
            log.TryReadSnapshot(start, log.Producers);
            log.NoteSnapshot(start, position: 0);
            end = start;
        }
        log.Load(segments, start, end, state);
        log.Epochs.ForgetBelow(start);
        EmptiedTransactions.End(log, log.Producers);
    }

    // A segment's end offset is inferred from the next file's name, so a missing segment would otherwise go unnoticed.
    private static void NoteHoles(LogContext context, OpenLog log)
    {
        foreach (Segment found in log.Segments.SkipLast(1))
        {
            // Use a temporary instance so that its files are closed again: there may be thousands of segments.
            var segment = Segment.Finished(context.Disk, log.Directory, found.BaseOffset, found.SizeBytes, found.NextOffset);
            try
            {
                NoteHole(context, log, segment);
            }
            finally
            {
                segment.Retire();
            }
        }
    }

    private static void NoteHole(LogContext context, OpenLog log, Segment segment)
    {
        if (
            segment.Index.FindSeal(segment.SizeBytes)?.BaseOffset != segment.NextOffset
            && LostRecords.MayHaveHole(log, segment)
            && LostRecords.FindHole(log, segment, FindEnd(segment)) is { } hole
        )
        {
            NoteDamage(context, log, hole);
        }
    }

    private static Offset FindEnd(Segment segment)
    {
        using BatchScanner scanner = segment.Scan(0, segment.BaseOffset);
        while (scanner.Next() is ScanResult.Batch or ScanResult.Damage) { }
        return scanner.NextOffset;
    }

    // Finishes or discards what a crash interrupted, and returns the remaining files.
    private static IReadOnlyList<DiskEntry> RemoveLeftovers(LogContext context, string directory)
    {
        IReadOnlyList<DiskEntry> files = context.Disk.List(directory);
        if (!files.Any(file => file.Name == CompactionCommit.FileName || IsUnfinished(file)))
        {
            return files;
        }
        CompactionCommit.Finish(context.Disk, directory);
        foreach (DiskEntry file in context.Disk.List(directory).Where(IsUnfinished))
        {
            context.Disk.Delete(Path.Combine(directory, file.Name));
        }
        return context.Disk.List(directory);
    }

    private static bool IsUnfinished(DiskEntry file) =>
        CheckedFile.IsTemporary(file.Name) || file.Name.EndsWith(SegmentFileName.CleanedSuffix, StringComparison.Ordinal);

    private static Offset RecoverTail(LogContext context, OpenLog log, List<Segment> segments, LogState? state, LogConfig config)
    {
        Segment active = segments[^1];
        // Without the state file, the epoch history must be rebuilt from all batches.
        ProducerSnapshot? snapshot = state is null ? null : FindSnapshot(context, log, segments);
        if (snapshot is null)
        {
            log.Producers.Clear();
        }
        Offset from = snapshot?.Offset ?? segments[0].BaseOffset;
        log.Epochs.Restore(state?.Epochs ?? []);
        log.Epochs.TruncateTo(from);

        int firstToScan = segments.FindIndex(segment => segment.BaseOffset == (snapshot?.SegmentBase ?? segments[0].BaseOffset));
        Offset previous = Offset.None;
        for (int i = firstToScan; i < segments.Count - 1; i++)
        {
            int position = i == firstToScan ? snapshot?.Position ?? 0 : 0;
            ScanFinished(context, log, segments[i], position, Offset.Max(from, segments[i].BaseOffset), ref previous);
            // A restored log can have thousands of segments before its first snapshot.
            segments[i].TryCloseFiles();
        }
        bool startsInActive = snapshot?.SegmentBase == active.BaseOffset;
        log.NoteSnapshot(from, startsInActive ? snapshot!.Position : -segments[firstToScan..^1].Sum(each => (long)each.SizeBytes));
        active.Aborted.Restore(startsInActive ? AbortedBefore(active, from) : []);
        Offset gapsBelow = state?.GapsBelow ?? Offset.Zero;
        AnchorCursor? anchors =
            active.BaseOffset < gapsBelow ? AnchorCursor.Detach(active.Index, startsInActive ? snapshot!.Position : 0) : null;
        int indexedTo = active.Index.ReadLastPosition();
        active.Resume(
            startsInActive ? snapshot!.Position : 0,
            startsInActive ? snapshot!.Offset : active.BaseOffset,
            startsInActive ? snapshot!.MaxTimestampMs : -1,
            startsInActive ? snapshot!.FirstTimestampMs : -1
        );
        var rules = new ScanRules(NoLimit, GapsAllowed: active.BaseOffset < gapsBelow)
        {
            GapsEndBy = gapsBelow,
            MayBeUnwrittenFrom = log.FlushedOffset,
        };
        using var scanner = new BatchScanner(active.Log, active.Index, active.SizeBytes, active.Log.LengthBytes, active.NextOffset, rules)
        {
            Anchors = anchors,
        };
        ScanActive(context, log, active, config, scanner, ref previous);
        if (indexedTo >= active.SizeBytes)
        {
            // Anchors that returned after a crash would contradict the next batches.
            active.Index.Flush();
        }
        if (log.Epochs.Snapshot is [.., var last] && last.StartOffset == previous)
        {
            log.LoneEpoch = new(last.Epoch, log.Epochs.EpochOf(previous + -1), previous);
        }
        return active.NextOffset;
    }

    private static ProducerSnapshot? FindSnapshot(LogContext context, OpenLog log, List<Segment> segments)
    {
        foreach (
            (string name, Offset _) in SegmentFiles
                .NamesWith(context.Disk, log.Directory, SegmentFileName.SnapshotSuffix)
                .OrderByDescending(found => found.Offset)
        )
        {
            ProducerSnapshot? snapshot = ProducerSnapshot.TryRead(context.Disk, log.PathOf(name), log.Producers);
            Segment? holder = snapshot is null ? null : segments.Find(segment => segment.BaseOffset == snapshot.SegmentBase);
            if (
                holder is not null
                && snapshot!.Position <= holder.Log.LengthBytes
                // Compaction may have moved the batches of a finished segment.
                && (snapshot.Position == 0 || (holder == segments[^1] && holder.Aborted.TryRead() is not null))
            )
            {
                return snapshot;
            }
        }
        return null;
    }

    private static IEnumerable<AbortedRange> AbortedBefore(Segment segment, Offset end) =>
        (segment.Aborted.TryRead() ?? []).TakeWhile(range => range.MarkerOffset < end);

    private static void ScanFinished(LogContext context, OpenLog log, Segment segment, int position, Offset expected, ref Offset previous)
    {
        List<AbortedRange> aborted = [.. position > 0 ? AbortedBefore(segment, expected) : []];
        using var scanner = segment.Scan(position, expected);
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
        {
            if (result == ScanResult.Batch)
            {
                NoteEpoch(context, log, segment, scanner, ref previous);
                if (log.Producers.Appended(scanner.Header, scanner.Bytes.Span) is { } range)
                {
                    aborted.Add(range);
                }
            }
            else
            {
                log.NoteDamage(scanner.DamagedFrom);
            }
        }
        segment.Aborted.Restore(aborted);
    }

    private static void ScanActive(
        LogContext context,
        OpenLog log,
        Segment active,
        LogConfig config,
        BatchScanner scanner,
        ref Offset previous
    )
    {
        long lengthBytes = active.Log.LengthBytes;
        int scannedFrom = active.SizeBytes;
        ScanResult result;
        while ((result = scanner.Next()) is ScanResult.Batch or ScanResult.Damage)
        {
            if (result == ScanResult.Damage)
            {
                NoteDamage(context, log, scanner.Describe(active.FileName));
                active.NoteDamage(
                    (int)(scanner.NextPosition - scanner.Position),
                    scanner.NextOffset,
                    scanner.Anchors?.Find(scanner.Position)
                );
                if (scanner.DamagedEpoch is { } epoch)
                {
                    log.Epochs.Recover(epoch, scanner.DamagedFrom, previous);
                    previous = scanner.DamagedFrom;
                    log.DamagedLastBatch = scanner.NextPosition == lengthBytes ? previous : null;
                }
                continue;
            }
            NoteEpoch(context, log, active, scanner, ref previous);
            if (log.Producers.Appended(scanner.Header, scanner.Bytes.Span) is { } aborted)
            {
                active.Aborted.Add([aborted]);
            }
            active.Note(scanner.Header, config.IndexIntervalBytes);
        }
        active.WriteIndexIfThereIsRoom();
        if (result == ScanResult.Torn)
        {
            LogTorn(context.Logger, log.Label, lengthBytes - scanner.Position, active.FileName, active.NextOffset, scanner.Problem);
            context.Metrics.Recovered();
            active.Cut(active.SizeBytes);
        }
        else if (active.SizeBytes > scannedFrom && active.NextOffset > log.FlushedOffset)
        {
            // The recovered batches may exist only in the page cache.
            RecoveryFlush.Run(active.Log, active.Flush);
        }
    }

    private static void NoteEpoch(LogContext context, OpenLog log, Segment segment, BatchScanner scanner, ref Offset previous)
    {
        // When a log opens again, this process still knows its epochs, also that of the last batch.
        Offset offset = scanner.Header.BaseOffset;
        LeaderEpoch known = offset < log.Published.Flushed ? log.Published.Epochs.Before(scanner.Header.NextOffset) : LeaderEpoch.Unknown;
        if (known != LeaderEpoch.Unknown && known != scanner.Header.LeaderEpoch)
        {
            log.Epochs.Append(known, offset);
            NoteDamage(context, log, new(offset, scanner.NextOffset, segment.FileName, scanner.Position, "The leader epoch has changed."));
        }
        else if (log.Epochs.Recover(scanner.Header.LeaderEpoch, offset, previous) is { } damaged)
        {
            Offset to = damaged == offset ? scanner.NextOffset : offset;
            NoteDamage(context, log, new DamagedRange(damaged, to, segment.FileName, scanner.Position, "The leader epoch decreases."));
        }
        previous = offset;
    }

    private static void NoteDamage(LogContext context, OpenLog log, DamagedRange damage)
    {
        LogDamage(context.Logger, log.Label, damage.From, damage.To, damage.File, damage.PositionBytes, damage.Reason);
        context.Metrics.Damaged();
        log.NoteDamage(damage.From);
    }

    [LoggerMessage(
        LogEvents.TornTail,
        LogLevel.Warning,
        "{Directory}: truncated {SizeBytes} bytes from {File}: {Reason} The log ends at offset {EndOffset}. "
            + "After a crash, this is an incomplete, unacknowledged write; otherwise, check the disk."
    )]
    private static partial void LogTorn(ILogger logger, string directory, long sizeBytes, string file, Offset endOffset, string reason);

    [LoggerMessage(
        LogEvents.Damage,
        LogLevel.Error,
        "{Directory}: offsets {From} up to {To} cannot be read: {File} is damaged at byte {Position}: "
            + "{Reason} Other offsets remain readable."
    )]
    private static partial void LogDamage(
        ILogger logger,
        string directory,
        Offset from,
        Offset to,
        string file,
        long position,
        string reason
    );
}
