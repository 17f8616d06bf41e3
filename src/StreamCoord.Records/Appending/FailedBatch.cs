using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>
/// Finds the records that caused a batch of several callers to fail, so that each record gets the outcome that it would have had alone. A
/// record that may have been written is never sent again.
/// </summary>
internal static class FailedBatch
{
    /// <summary>Completes the records whose outcome is final. Returns the others in order, in batches smaller than this one.</summary>
    public static List<List<PendingRecord>> Settle(List<PendingRecord> batch, AppendReply failure)
    {
        if (batch.Count > 1)
        {
            if (failure.Conflicts is { Count: > 0 })
            {
                return SettleConflicts(batch, failure);
            }
            if (failure.IsUndecided && batch.Exists(pending => pending.Record.HasCondition))
            {
                return IsolateConditions(batch);
            }
            if (failure.IsFinal)
            {
                return [.. batch.Select(pending => new List<PendingRecord> { pending })];
            }
        }
        batch.ForEach(pending => pending.Complete(failure));
        return [];
    }

    // A conflict is final only if no earlier record that is still to be written can change what its condition compares.
    private static List<List<PendingRecord>> SettleConflicts(List<PendingRecord> batch, AppendReply failure)
    {
        IReadOnlyList<AppendConflict> conflicts = failure.Conflicts!;
        List<PendingRecord> kept = [];
        HashSet<int> keptKeys = [];
        int next = 0;
        foreach ((int index, PendingRecord pending) in batch.Index())
        {
            AppendConflict? conflict = next < conflicts.Count && conflicts[next].RecordIndex == index ? conflicts[next++] : null;
            int key = HashOf(pending.Record.Key);
            if (
                conflict is not null
                && (index == 0 || !conflict.IsWithinBatch)
                && (kept.Count == 0 || !(keptKeys.Contains(key) || pending.Record.HasNextOffsetCondition))
            )
            {
                pending.Complete(failure with { Conflicts = [conflict], Message = conflict.Message });
                continue;
            }
            kept.Add(pending);
            keptKeys.Add(key);
        }
        int first = conflicts[0].RecordIndex;
        return kept.Count == 0 ? []
            : kept.Count < batch.Count ? [kept]
            : [batch[..first], batch[first..]];
    }

    private static List<List<PendingRecord>> IsolateConditions(List<PendingRecord> batch)
    {
        List<List<PendingRecord>> parts = [];
        foreach (PendingRecord pending in batch)
        {
            if (parts.Count == 0 || pending.Record.HasCondition || parts[^1][0].Record.HasCondition)
            {
                parts.Add([]);
            }
            parts[^1].Add(pending);
        }
        return parts;
    }

    // A collision costs only another append.
    private static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return hash.ToHashCode();
    }
}
