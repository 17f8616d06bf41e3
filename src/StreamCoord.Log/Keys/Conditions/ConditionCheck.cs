using StreamCoord.Log.Appending;
using StreamCoord.Log.Producers;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Keys;

/// <summary>
/// Checks an append's conditions against everything that the log has, committed or not. That is safe because an append is committed only
/// after all earlier ones. Stateless; runs in the log writer, just before the append gets its offsets.
/// </summary>
internal sealed class ConditionCheck(LogContext context, LogHealth health, PartitionKeys keys)
{
    /// <summary>Whether a key's last record may be among the batches that the writer has accepted but not written yet.</summary>
    public bool NeedsUnwritten(IReadOnlyList<RecordCondition> conditions, OpenLog log, Offset next)
    {
        if (log.Keys is not { IsComplete: true } index || next == log.EndOffset)
        {
            return false;
        }
        List<long> found = [];
        var unwritten = new OffsetSpan(log.EndOffset.Value, next.Value, IsNewestFirst: true);
        foreach (RecordCondition condition in conditions.Where(condition => condition.IsOfKey))
        {
            _ = index.Find(KeyEntry.HashOf(condition.Key.Span, context.Options), unwritten, wanted: 1, found);
            if (found.Count > 0)
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Refuses an append, or gives it its conflicts, unless all its conditions hold. Returns whether it did.</summary>
    /// <param name="append">An append with conditions.</param>
    /// <param name="log">The log. <see cref="NeedsUnwritten"/> must be false.</param>
    /// <param name="next">The offset that the append's first record would get.</param>
    public bool TrySettle(PendingAppend append, OpenLog log, Offset next)
    {
        try
        {
            return TryRefuse(append, log, next);
        }
        catch (DamagedRunException damage)
        {
            keys.Indexer.Repair(damage);
            append.Refuse(ErrorCode.OffsetNotAvailable, damage.Message);
        }
        catch (IOException failure)
        {
            append.Refuse(ErrorCode.KafkaStorageError, failure is DamagedLogException ? failure.Message : DiskErrors.Describe(failure));
        }
        return true;
    }

    private bool TryRefuse(PendingAppend append, OpenLog log, Offset next)
    {
        List<AppendConflict>? conflicts = null;
        List<ReadOnlyMemory<byte>>? tiered = null;
        foreach (RecordCondition condition in append.Conditions!)
        {
            KeyState? key = condition.IsOfKey ? FindLast(append, condition.Key, log) : KeyState.None;
            if (append.IsAnswered)
            {
                return true;
            }
            if (key is null)
            {
                (tiered ??= []).Add(condition.Key);
            }
            else if (
                (append.ConflictsElsewhere?.GetValueOrDefault(condition.RecordIndex) ?? ConditionRules.Judge(condition, next, key.Value))
                    is { } conflict
                && conflicts?[^1].RecordIndex != conflict.RecordIndex
            )
            {
                (conflicts ??= []).Add(conflict);
            }
        }
        if (tiered is not null)
        {
            keys.Download(tiered);
            append.Refuse(ErrorCode.OffsetNotAvailable, "The last record of a key with a condition is being read from the tier. Retry.");
            return true;
        }
        context.Metrics.ConditionsChecked(append.Conditions.Count, conflicts?.Count ?? 0);
        if (conflicts is not null)
        {
            // The reply waits until its reason is committed, like a write. Otherwise, it could name a record that a failover removes.
            (append.Conflicts, append.LastOffset) = (conflicts, next + -1);
        }
        return conflicts is not null;
    }

    // Returns null if the answer is in the tier, or if it has refused the append.
    private KeyState? FindLast(PendingAppend append, ReadOnlyMemory<byte> key, OpenLog log)
    {
        if (log.Keys is not { IsComplete: true } index)
        {
            append.Refuse(ErrorCode.OffsetNotAvailable, keys.Indexer.DescribeWait());
            return null;
        }
        using var cursor = new KeyCursor(
            context,
            health,
            key,
            new OffsetSpan(log.ReadableStart.Value, log.EndOffset.Value, IsNewestFirst: true)
        );
        KeyStep step;
        while ((step = cursor.MoveNext(index)) == KeyStep.Batch)
        {
            if (cursor.Matches is not [var last, ..])
            {
                continue;
            }
            UndecidedTransaction? undecided = cursor.Header.IsTransactional
                ? UndecidedTransaction.Of(cursor.Header, log.Producers.Undecided.List())
                : null;
            if (undecided is { } other && !(other.Marker == Offset.None && other.ProducerId == append.Batches[0].Header.ProducerId))
            {
                append.Refuse(
                    ErrorCode.ConcurrentTransactions,
                    $"A key with a condition was written at offset {last.Offset} by a transaction that has not ended. Retry."
                );
                return null;
            }
            if (!cursor.IsAborted(log))
            {
                return KeyState.Of(last);
            }
        }
        return step == KeyStep.End ? KeyState.None
            : index.Tiered.Find(cursor.Candidate.Value, key) is not { } known ? null
            : known.Last < log.ReadableStart ? KeyState.None
            : known;
    }
}
