using StreamCoord.Clocks;

namespace StreamCoord.Log.Tiering;

/// <summary>Applies a topic's total retention to its objects, and removes those below the log's start. For one caller at a time.</summary>
internal sealed class TierRetention(PartitionLog log, ManifestWriter writer)
{
    // The oldest object, and the entry that led to it. It is kept so that an idle partition needs no request.
    private (TierEntry First, TierEntry Oldest)? _known;

    /// <summary>The manifest must be from before the pending bytes were measured, or some would count twice.</summary>
    public async Task ApplyAsync(TierManifest manifest, long pendingBytes, CancellationToken stop)
    {
        RecordHolds holds = await log.Maintenance.FindHoldsAsync();
        (LogConfig config, ClockReading now) = (log.Config, log.Context.Now);
        long start = Offset.Max(log.StartOffset, holds.FindFinished(config)).Value;
        bool deletes = config.Deletes;
        long expiresBelow = config.Mirror is null ? long.MaxValue : log.Maintenance.ExpiresBelow.Value;
        long excessBytes = deletes && config.RetentionBytes >= 0 ? manifest.SizeBytes + pendingBytes - config.RetentionBytes : -1;
        // The objects up to dueTo have expired. Those up to expiredTo are not held either, and dueBytes is the size of the rest.
        (long dueTo, long expiredTo, long dueBytes) = (0, 0, 0);
        List<(Offset End, long SizeBytes)> due = [];
        try
        {
            if (manifest.Entries is [var first, ..] && (_known?.First != first || IsExpired(_known.Value.Oldest)))
            {
                // A search passes over whole pages, and ends at the first object that stays.
                TierEntry? oldest = await writer.Tier.ListAsync(manifest.Entries, entry => !TryPass(entry)).FirstOrDefaultAsync(stop);
                _known = dueTo == 0 && oldest is not null ? (first, oldest) : null;
                if (expiredTo < dueTo)
                {
                    await writer.Tier.ListAsync(manifest.Entries, entry => !TryRelease(entry)).FirstOrDefaultAsync(stop);
                }
            }
            // While the log starts on the disk, its maintenance reports this.
            if (log.Tier.IsRemote(log.StartOffset))
            {
                log.Maintenance.Held.NoteExpired(new(dueBytes, holds.FindRefusal(due)));
            }
        }
        finally
        {
            // Also while the bucket is down, so that expired records leave the disk.
            await (
                Math.Max(expiredTo, manifest.Start) > log.StartOffset.Value
                    ? log.Maintenance.RaiseStartOffsetAsync(new(Math.Max(expiredTo, manifest.Start)))
                    : Task.CompletedTask
            );
        }
        if (expiredTo > 0)
        {
            await writer.ChangeAsync(
                async (current, entries) =>
                {
                    // Compaction may have merged an expired object with one that stays.
                    long kept = (
                        await writer.Tier.ListAsync(current.Entries, entry => entry.Next > expiredTo).FirstOrDefaultAsync(stop)
                    )?.From
                        ?? expiredTo;
                    return await entries.ReplaceAsync(current with { Start = Math.Max(current.Start, expiredTo) }, (0, kept), [], stop);
                }
            );
        }

        bool IsExpired(TierEntry entry) =>
            entry.Next <= start || (entry.Next <= expiresBelow && (excessBytes >= entry.SizeBytes || IsTooOld(entry)));

        bool IsTooOld(TierEntry entry) => deletes && config.RetentionMs >= 0 && now.AgeMs(entry.NewestMs) > config.RetentionMs;

        bool TryPass(TierEntry entry)
        {
            if (!IsExpired(entry))
            {
                return false;
            }
            (dueTo, dueBytes, excessBytes) = (entry.Next, dueBytes + entry.SizeBytes, excessBytes - entry.SizeBytes);
            due.Add((new Offset(entry.Next), entry.SizeBytes));
            // What needs no sum goes at once, in case a later page cannot be read.
            _ = dueBytes == entry.SizeBytes && TryRelease(entry);
            return true;
        }

        bool TryRelease(TierEntry entry)
        {
            if (entry.Next <= expiredTo)
            {
                return true;
            }
            bool isFree = entry.Next <= start || (entry.Next <= dueTo && holds.Release(new Offset(entry.Next), dueBytes - entry.SizeBytes));
            (expiredTo, dueBytes) = isFree ? (entry.Next, dueBytes - entry.SizeBytes) : (expiredTo, dueBytes);
            return isFree;
        }
    }
}
