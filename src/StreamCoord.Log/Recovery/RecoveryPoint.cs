using Microsoft.Extensions.Logging;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Recovery;

/// <summary>
/// Saves a producer snapshot at the end of a busy log, where its next recovery then starts. Appends continue meanwhile, because the
/// snapshot is written and flushed without the log's lock. Used once, and only one for each log at a time.
/// </summary>
internal sealed partial class RecoveryPoint(LogContext context, LogSettings settings, LogPositions positions, LogFiles files)
{
    // Not the snapshot's own temporary name, which a roll at the same offset would use too.
    private const string DraftName = "recovery-point.tmp";

    private readonly string _draftPath = Path.Combine(settings.Directory, DraftName);

    /// <summary>Returns the bytes that the recovery of a closed log would read, from its file names and its newest snapshot.</summary>
    public static long MeasureTail(ILogDisk disk, string directory)
    {
        IReadOnlyList<DiskEntry> entries = disk.List(directory);
        Offset newest = entries
            .Select(file => SegmentFileName.TryParse(file.Name, SegmentFileName.SnapshotSuffix, out Offset offset) ? offset : Offset.None)
            .Aggregate(Offset.None, Offset.Max);
        ProducerSnapshot? snapshot =
            newest == Offset.None ? null : ProducerSnapshot.TryRead(disk, Path.Combine(directory, SegmentFileName.Snapshot(newest)), new());
        return entries.Sum(file =>
                SegmentFileName.TryParse(file.Name, SegmentFileName.LogSuffix, out Offset first) && !(first < snapshot?.SegmentBase)
                    ? file.SizeBytes
                    : 0
            ) - (snapshot?.Position ?? 0);
    }

    /// <summary>Returns false if the disk has failed, or if the log was rolled, truncated or closed meanwhile.</summary>
    public async Task<bool> TrySaveAsync()
    {
        bool wasOpen = files.IsOpen;
        try
        {
            if (await context.Io.Flushes.RunAsync(DiskClaim.Bulk, WriteDraft) is not var (log, snapshot))
            {
                return false;
            }
            // A snapshot beyond the durable records would pass for a proof that records are lost.
            await (positions.Flushed >= snapshot.Offset ? default : files.Flusher.FlushToAsync(snapshot.Offset));
            return await context.Io.Flushes.RunAsync(DiskClaim.Bulk, () =>
            {
                bool isSaved = TryAdopt(log, snapshot);
                if (!wasOpen)
                {
                    files.CloseUnlessBusy();
                }
                return isSaved;
            });
        }
        catch (ObjectDisposedException)
        {
            // The log was removed.
            return false;
        }
#pragma warning disable CA1031 // It must not end the saves of the other logs.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogFailed(context.Logger, settings.Label, failure.Message);
            return false;
        }
    }

    private (OpenLog Log, ProducerSnapshot Snapshot)? WriteDraft()
    {
        (OpenLog Log, ProducerSnapshot Snapshot, byte[] Bytes, ILogFile File) draft;
        Segment active;
        using (files.Writer.Enter())
        {
            OpenLog log = files.EnsureOpen();
            if (log.DescribeEnd() is not { } snapshot)
            {
                return null;
            }
            // The file is created under the lock, so that it cannot appear in a directory that is being removed.
            draft = (log, snapshot, snapshot.ToBytes(log.Producers), context.Disk.Open(_draftPath));
            active = log.Segments[^1];
        }
        using (draft.File)
        using (active.Acquire())
        {
            draft.File.SetLength(0);
            draft.File.Write(draft.Bytes, 0);
            draft.File.Flush();
            active.Index.Flush();
        }
        return (draft.Log, draft.Snapshot);
    }

    private bool TryAdopt(OpenLog log, ProducerSnapshot snapshot)
    {
        Offset? replaced = null;
        bool isAdopted = false;
        if (!files.TryUnderLock(log, () => isAdopted = log.TryAdoptSnapshot(snapshot, _draftPath, out replaced)) || !isAdopted)
        {
            context.Disk.Delete(_draftPath);
            return false;
        }
        // Before the deletion, or a power failure could leave neither of the two.
        context.Disk.FlushDirectory(settings.Directory);
        if (replaced is { } offset)
        {
            files.TryUnderLock(log, () => context.Disk.Delete(log.PathOf(SegmentFileName.Snapshot(offset))));
        }
        return true;
    }

    [LoggerMessage(
        LogEvents.RecoveryPointFailed,
        LogLevel.Warning,
        "{Directory}: a recovery point could not be saved, so a restart after a crash may take longer: {Reason}"
    )]
    private static partial void LogFailed(ILogger logger, string directory, string reason);
}
