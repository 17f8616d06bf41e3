namespace StreamCoord.Log.Tiering;

/// <summary>
/// Uploads a leader's records for a backup, one object for each call, and reads each back. It keeps no state, so another leader can
/// continue, and a repeated call only leaves an unused object. Calls throw <see cref="IOException"/>.
/// </summary>
public sealed class LogCopier(BackupObjects objects, PartitionLog log, TierPartition partition, BackupKeys keys)
{
    // A last object below this share of a full one is uploaded again with the new records, so that a trickle leaves few objects.
    private const int SmallShare = 256;

    private readonly Tier _tier = objects.Tier;
    private readonly LeaderEpoch _epoch = log.Epoch;

    /// <summary>If set, the copy ends before the first batch for which it returns true.</summary>
    public Func<ReadOnlySpan<byte>, bool>? IsAfterInstant { get; init; }

    /// <summary>Takes one step towards a copy of a range. It starts later than the range if records were deleted.</summary>
    /// <param name="state">The result of the last step, or an earlier backup's copy.</param>
    /// <param name="from">The first offset that the backup needs.</param>
    /// <param name="to">The high watermark at the backup's instant.</param>
    /// <param name="cutEpoch">The leader epoch at that instant.</param>
    /// <param name="stop">Cancels the upload.</param>
    public Task<CopyState> StepAsync(CopyState state, Offset from, Offset to, LeaderEpoch cutEpoch, CancellationToken stop) =>
        BackupObjects.CallAsync(async () =>
        {
            Offset cleanedTo = await log.Files.QueryAsync(open => open.CleanedTo);
            if (log.HighWatermark < to || cleanedTo > to)
            {
                throw new IOException($"The leader's log {(cleanedTo > to ? "was compacted beyond" : "ends before")} offset {to}.");
            }
            Offset start = Offset.Max(from, Offset.Min(log.StartOffset, to));
            bool isSameTerm = state.Copy?.Term == _epoch.Value && (state.IsFresh || _epoch != LeaderEpoch.Unknown);
            bool isFresh = state.IsFresh && isSameTerm;
            CopyState? next =
                state.Copy is { } copy
                && copy.Start <= start.Value
                && start.Value <= copy.End
                && from.Value < copy.End
                && copy.End <= to.Value
                && (log.EpochBefore(new(copy.End)) is var last && last == LeaderEpoch.Unknown ? isSameTerm : last.Value == copy.LastEpoch)
                && (isFresh || cleanedTo.Value <= copy.CleanedTo)
                && await TryTrimAsync(copy, from, stop) is { } trimmed
                    ? await TryExtendAsync(
                        state with
                        {
                            Copy = trimmed,
                        },
                        to,
                        mayLackTombstones: log.Config.Compacts && !isFresh && (!isSameTerm || log.Tier.IsRemote(new(copy.End))),
                        stop
                    )
                    : null;
            var empty = new LogCopy(start.Value, start.Value, LeaderEpoch.Unknown.Value, _epoch.Value, cleanedTo.Value, []);
            next ??= (await TryExtendAsync(new(empty, IsFresh: true), to, mayLackTombstones: false, stop))!;
            return next.IsComplete && cutEpoch == _epoch ? next with { Copy = next.Copy! with { Term = _epoch.Value } } : next;
        });

    /// <summary>Uploads a lost object again under its key. Returns false if the log no longer has exactly its batches.</summary>
    public Task<bool> TryRepairAsync(TierEntry lost, CancellationToken stop) =>
        BackupObjects.CallAsync(async () =>
        {
            using var local = new LocalObject(log, _tier.Options, lost.SizeBytes);
            // Opens the log, whose start is unknown before. The object's first batch may have begun before that.
            var from = Offset.Max(new(lost.From), await log.Files.QueryAsync(open => open.ReadableStart));
            if (
                from.Value >= lost.Next
                || await local.CopyAsync(from, new(lost.Next), (in header, _) => header.NextOffset.Value <= lost.Next) is not { } built
                || (built.Entry.IndexCrc, built.Entry.IndexAt) != (lost.IndexCrc, lost.IndexAt)
            )
            {
                return false;
            }
            await PutAsync(lost, built.Content, stop);
            return true;
        });

    // Returns null if a page is lost.
    private async Task<LogCopy?> TryTrimAsync(LogCopy copy, Offset from, CancellationToken stop)
    {
        if (copy.Start >= from.Value)
        {
            return copy;
        }
        try
        {
            TierEntry? first = await _tier.ListAsync(copy.Entries, entry => entry.Next > from.Value).FirstOrDefaultAsync(stop);
            TierManifest rest = await Change().ReplaceAsync(new() { Entries = copy.Entries }, (0, first?.From ?? from.Value), [], stop);
            return copy with { Start = from.Value, Entries = rest.Entries };
        }
        catch (TierException failure) when (failure.InBackups().IsDamage)
        {
            return null;
        }
    }

    // Returns null if the new records may lack a tombstone or marker that the earlier ones need. Only a gap can hide one.
    private async Task<CopyState?> TryExtendAsync(CopyState state, Offset to, bool mayLackTombstones, CancellationToken stop)
    {
        LogCopy copy = state.Copy!;
        if (copy.End == to.Value)
        {
            return state with { IsComplete = true };
        }
        if (
            !mayLackTombstones
            && copy.Entries is [.., { Level: 0 } small]
            && small.SizeBytes < _tier.Options.ObjectBytes / SmallShare
            && Math.Max(small.From, copy.Start) is var again
            && again >= log.LocalStartOffset.Value
            && await TryAppendAsync(copy with { Entries = [.. copy.Entries.SkipLast(1)] }, new(again), to, false, stop)
                is var (merged, isLast)
            && merged.End > copy.End
        )
        {
            return state with { Copy = merged, IsComplete = isLast };
        }
        return await TryAppendAsync(copy, new(copy.End), to, mayLackTombstones, stop) is not var (longer, isComplete) ? null
            : isComplete || longer.End > copy.End ? state with { Copy = longer, IsComplete = isComplete }
            : throw new IOException($"No records are available at offset {copy.End}.");
    }

    // Uploads only an object that goes beyond the copy's end.
    private async Task<(LogCopy Copy, bool IsComplete)?> TryAppendAsync(
        LogCopy copy,
        Offset from,
        Offset to,
        bool refusesGaps,
        CancellationToken stop
    )
    {
        long expectedBytes = log.Tier.IsRemote(from)
            ? long.MaxValue
            : await log.Files.QueryAsync(open => LocalRanges.BytesFrom(open, from));
        using var local = new LocalObject(log, _tier.Options, expectedBytes);
        (Offset end, bool isComplete, bool hasGaps) = (from, false, false);
        (TierEntry Entry, ArraySegment<byte> Content)? built = await local.CopyAsync(from, to, (in header, batch) =>
        {
            hasGaps |= end < to && header.BaseOffset > end;
            if (header.BaseOffset >= to)
            {
                // A read skips batches without records.
                (end, isComplete) = (to, true);
                return false;
            }
            isComplete = IsAfterInstant?.Invoke(batch) == true;
            if (isComplete || header.NextOffset > to)
            {
                return false;
            }
            (end, hasGaps) = (header.NextOffset, hasGaps || header.RecordCount != header.NextOffset - header.BaseOffset);
            return true;
        });
        LeaderEpoch last = log.EpochBefore(end);
        // A replica that no longer leads may have been truncated during the reads.
        if (log.Epoch != _epoch)
        {
            throw new IOException("The partition's leader has changed.");
        }
        if (refusesGaps && hasGaps)
        {
            return null;
        }
        if (end.Value <= copy.End)
        {
            return (copy, isComplete);
        }
        IReadOnlyList<TierEntry> entries = copy.Entries;
        if (built is var (entry, content))
        {
            entry = entry with { Key = KeyOf(entry.From, "batches") };
            await PutAsync(entry, content, stop);
            entries = await Change().AppendAsync(entries, entry, stop);
        }
        return (copy with { End = end.Value, LastEpoch = last.Value, Entries = entries }, isComplete || end == to);
    }

    private async Task PutAsync(TierEntry entry, ArraySegment<byte> content, CancellationToken stop)
    {
        await _tier.PutAsync(entry.Key, content, stop);
        await _tier.CheckAsync(entry, entry.From, entry.Next, stop);
    }

    private EntryChange Change() => new(_tier, async (entries, stop) =>
        {
            TierEntry page = await _tier.PutPageAsync(KeyOf(entries[0].From, "page"), entries, stop);
            await _tier.ReadPageAsync(page, stop);
            return page;
        });

    private string KeyOf(long from, string kind) => keys.Of(partition, from, objects.NewId(), _tier.Store.KeyMark + kind);
}
