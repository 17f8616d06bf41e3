using Microsoft.Extensions.Logging;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.Threads;

namespace StreamCoord.Log.Appending;

/// <summary>
/// Writes a group of appends to the leader's log and flushes if required. Then acknowledges each append, or queues it until it is
/// committed.
/// </summary>
/// <remarks>Called on an append thread with one group at a time; holds the log's lock meanwhile.</remarks>
internal sealed partial class GroupWriter(
    LogContext context,
    LogSettings settings,
    LogPositions positions,
    LogTerm term,
    LogFiles files,
    HeldBytes held,
    Lazy<PartitionKeys> keys
)
{
    // Set by a write that leaves its flush to FlushShared. Guarded by the log's lock.
    private long? _unflushedSince;

    public TimeSpan LastWriteTime { get; private set; }

    public bool IsLastFlushPutOff { get; private set; }

    /// <summary>The rounds in which a group can be written; null if it is too large or the log does not share its flushes.</summary>
    public WriteRounds? RoundsFor(long sizeBytes) => settings.Config.WaitsForFlush && files.FitsRound(sizeBytes) ? context.Io.Rounds : null;

    /// <summary>The claim of the next group. Its flush also covers what earlier groups have left.</summary>
    public DiskClaim ClaimFor(long sizeBytes, bool needsFlush) =>
        files.Demand.Write(sizeBytes, needsFlush && settings.Config.WaitsForFlush);

    /// <summary>Writes a group; true when it waited for a flush.</summary>
    public bool Write(List<PendingAppend> group) => Write(group, isInRound: false);

    /// <summary>Writes a group without flushing. <see cref="FlushShared"/> must follow. See <see cref="IRoundWork.Write"/>.</summary>
    public bool WriteShared(List<PendingAppend> group)
    {
        Write(group, isInRound: true);
        using (files.Writer.Enter())
        {
            return _unflushedSince is null || files.Current?.TryShareFlush() != false;
        }
    }

    /// <summary>Flushes the group of <see cref="WriteShared"/>, which commits its appends unless they wait for followers.</summary>
    public void FlushShared()
    {
        using (files.Writer.Enter())
        {
            if (_unflushedSince is { } queued)
            {
                _unflushedSince = null;
                files.Flusher.FlushHere();
                files.Flusher.EndWrite();
                context.Metrics.Written(context.Time.GetElapsedTime(queued));
            }
        }
    }

    private bool Write(List<PendingAppend> group, bool isInRound)
    {
        files.Flusher.YieldToFlush();
        using (files.Writer.Enter())
        {
            context.LimitOpenFiles();
            files.Flusher.BeginWrite();
            try
            {
                // Opening the log can end the term. Read the epoch once: it can also end concurrently, without the writer lock.
                OpenLog? log = term.NeedsEpoch ? null : files.EnsureOpen();
                LeaderEpoch epoch = term.Epoch;
                if (log is null || epoch == LeaderEpoch.Unknown)
                {
                    group.RefuseAll(ErrorCode.NotLeaderOrFollower, "The partition is waiting for a new leader epoch. Retry.");
                    return false;
                }
                return WriteAndFlush(log, group.WithoutFenced(epoch), epoch, isInRound);
            }
            catch (IOException exception)
            {
                term.Suspend();
                group.RefuseAll(ErrorCode.KafkaStorageError, DiskErrors.Describe(exception));
                return false;
            }
#pragma warning disable CA1031 // Any exception must reach the group's callers and stop the partition.
            catch (Exception exception)
#pragma warning restore CA1031
            {
                term.Suspend();
                LogWriterBroken(context.Logger, exception, settings.Directory);
                foreach (PendingAppend append in group)
                {
                    append.Fail(exception);
                }
                return false;
            }
            finally
            {
                // Otherwise, a waiting reader would start a flush of its own.
                if (_unflushedSince is null)
                {
                    files.Flusher.EndWrite();
                }
            }
        }
    }

    private bool WriteAndFlush(OpenLog log, List<PendingAppend> group, LeaderEpoch epoch, bool isInRound)
    {
        LogConfig config = settings.Config;
        Offset before = log.EndOffset;
        long sizeBytes = 0;
        long started = context.Time.GetTimestamp();
        files.GuardDisk(before, () => sizeBytes = log.Appender.Append(group, epoch, config, term.Transactions, held));
        LastWriteTime = context.Time.GetElapsedTime(started);
        long records = config.Mirror is null ? log.EndOffset - before : group.CountRecords();
        context.Metrics.Appended(sizeBytes, records, group.Count);
        files.Activity.Appended(records, sizeBytes);
        files.Demand.NoteWritten(sizeBytes);
        bool isFlushDue = config.WaitsForFlush
            ? group.Any(append => append.Acks == RequiredAcks.All && !append.IsAnswered)
            : log.EndOffset - log.FlushedOffset >= config.FlushMessages;
        IsLastFlushPutOff = !isFlushDue;
        Publish(log);
        Acknowledge(group);
        if (isInRound && isFlushDue && config.WaitsForFlush)
        {
            // The lock is released before the flush, so the appends wait for the high watermark. A truncation rejects them there.
            _unflushedSince = group[0].QueuedTimestamp;
            QueueUncommitted(group);
            return false;
        }
        bool isOverlapped = isFlushDue && config.WaitsForFlush && files.Flusher.TryOverlap(log, group[0].QueuedTimestamp);
        bool flushesHere = isFlushDue ? !isOverlapped : files.Flusher.LimitUnflushed();
        if (flushesHere)
        {
            AnsweredAppends.HandOver();
            files.GuardDisk(log.FlushedOffset, log.Flush);
            Publish(log);
            Acknowledge(group);
        }
        if (group.Count > 0 && !isOverlapped)
        {
            context.Metrics.Written(context.Time.GetElapsedTime(group[0].QueuedTimestamp));
        }
        QueueUncommitted(group);
        files.Flusher.Arm(log);
        return flushesHere;
    }

    // This thread also runs the replica's reaction. The pushes thus leave before the flush, and the followers write meanwhile.
    private void Publish(OpenLog log)
    {
        using FollowUps.Scope scope = FollowUps.Collect();
        files.Publish(log);
    }

    // An acks=all append is done below the high watermark, which waits for the flush if the topic requires that.
    private void Acknowledge(List<PendingAppend> group)
    {
        Offset committed = positions.SignaledHighWatermark;
        foreach (PendingAppend append in group)
        {
            if (!append.IsAnswered && (append.Acks != RequiredAcks.All || append.LastOffset < committed))
            {
                if (append.Acks != RequiredAcks.All)
                {
                    files.Flusher.NoteAcknowledged(append.LastOffset + 1);
                }
                if (append.Acks == RequiredAcks.Leader && settings.Config.IndexesKeys)
                {
                    keys.Value.NoteAcknowledged(append.LastOffset + 1);
                }
                append.Acknowledge(positions.ReadableStart);
            }
        }
    }

    private void QueueUncommitted(List<PendingAppend> group)
    {
        bool isAnyLeft = false;
        foreach (PendingAppend append in group)
        {
            if (!append.IsAnswered)
            {
                term.Uncommitted.Add(append);
                isAnyLeft = true;
            }
        }
        if (isAnyLeft)
        {
            files.SettleCommitted();
        }
    }

    [LoggerMessage(
        LogEvents.WriterBroken,
        LogLevel.Critical,
        "{Directory}: unexpected error in the log writer. The partition rejects writes until a new leader epoch starts."
    )]
    private static partial void LogWriterBroken(ILogger logger, Exception exception, string directory);
}
