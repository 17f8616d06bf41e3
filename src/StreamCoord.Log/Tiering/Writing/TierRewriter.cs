using StreamCoord.Clocks;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Producers;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Replaces objects: it compacts them, and copies those that a restored cluster shares with the original. Each replacement is one write of
/// the manifest, oldest first, so a tombstone never disappears before its key. For one caller at a time.
/// </summary>
internal sealed class TierRewriter(PartitionLog log, ManifestWriter writer)
{
    // The objects that are not compacted, as of a version of the manifest.
    private (int Version, List<TierEntry> Entries) _dirty = (-1, []);

    private Tier Tier => writer.Tier;

    public async Task<bool> IsDueAsync() =>
        log.Maintenance.BackupNeedsFrom is null && (writer.Current.Entries.Any(IsForeign) || (await PlanAsync()).Count > 0);

    public async Task RunAsync(CancellationToken stop)
    {
        // Before the downloads, which would be wasted.
        await Tier.RequireOwnerAsync(writer.Owner, stop);
        await foreach (TierEntry shared in Tier.ListAsync(writer.Current.Entries, IsForeign))
        {
            await RewriteAsync([shared], null, Offset.Zero, stop);
        }
        if (await PlanAsync() is [_, ..] dirty)
        {
            await CompactAsync(dirty, stop);
        }
    }

    private bool IsForeign(TierEntry entry) => entry.IsForeignTo(writer.Owner);

    // Returns the objects whose keys a pass should map, by the same rules as on the disk.
    private async Task<List<TierEntry>> PlanAsync()
    {
        (TierManifest manifest, LogConfig config, ClockReading now) = (writer.Current, log.Config, log.Context.Now);
        if (!config.Compacts)
        {
            return [];
        }
        if (_dirty.Version != manifest.Version)
        {
            _dirty = (manifest.Version, await Tier.ListAsync(manifest.Entries, entry => entry.Next > manifest.CleanedTo).ToListAsync());
        }
        RecordHolds holds = await log.Maintenance.FindHoldsAsync();
        (int released, HeldRange held) = holds.Release([.. _dirty.Entries.Select(entry => (new Offset(entry.Next), entry.SizeBytes))]);
        log.Maintenance.Held.NoteUncompacted(held);
        List<TierEntry> dirty =
        [
            .. _dirty
                .Entries.Take(released)
                .TakeWhile(entry => config.MinCompactionLagMs == 0 || now.AgeMs(entry.NewestMs) >= config.MinCompactionLagMs),
        ];
        (long dirtyBytes, long cleanBytes) = (
            dirty.Sum(entry => entry.SizeBytes),
            manifest.SizeBytes - _dirty.Entries.Sum(entry => entry.SizeBytes)
        );
        return
            dirty.Count > 0
            && (
                dirtyBytes >= config.MinCleanableDirtyRatio * (cleanBytes + dirtyBytes)
                || now.AgeMs(dirty[0].NewestMs) > config.MaxCompactionLagMs
            )
            ? dirty
            : [];
    }

    private async Task CompactAsync(List<TierEntry> dirty, CancellationToken stop)
    {
        // The disks are not compacted, so they serve a deleted value until it leaves them. Its tombstone's time starts only then.
        var cleaner = new BatchCleaner(WithTimeForFollowers(log.Config), log.Context.Options.EffectiveCompactionKeysMax, log.Context.Now)
        {
            TombstonesStayFrom = log.LocalStartOffset,
            KeptMsMin = log.Settings.Owner?.KeepsTombstones == true ? long.MaxValue : 0,
        };
        Offset mappedTo = await MapAsync(dirty, cleaner, stop);
        List<TierEntry> group = [];
        await foreach (TierEntry entry in Tier.ListAsync(writer.Current.Entries, each => each.From < mappedTo.Value))
        {
            if (
                group.Count > 0
                && (
                    group[^1].Next != entry.From
                    || group.Sum(each => each.SizeBytes) + entry.SizeBytes > Math.Min(Tier.Options.ObjectBytes, log.Config.SegmentBytes)
                )
            )
            {
                await RewriteAsync(group, cleaner, mappedTo, stop);
                group = [];
            }
            group.Add(entry);
        }
        await (group.Count > 0 ? RewriteAsync(group, cleaner, mappedTo, stop) : Task.CompletedTask);
        await writer.ChangeAsync(manifest => manifest with { CleanedTo = mappedTo.Value });
    }

    // A follower rolls its segments at other offsets, so it may keep a record for one more local retention and round of maintenance.
    private LogConfig WithTimeForFollowers(LogConfig config) =>
        log.Replication.CommitLimit == LogPositions.NoLimit
            ? config
            : config with
            {
                DeleteRetentionMs = long.CreateSaturating(
                    (Int128)config.DeleteRetentionMs + config.LocalRetentionMs + log.Context.Options.MaintenanceIntervalMs
                ),
            };

    private async Task<Offset> MapAsync(List<TierEntry> dirty, BatchCleaner cleaner, CancellationToken stop)
    {
        long cleanedTo = writer.Current.CleanedTo;
        foreach (TierEntry entry in dirty)
        {
            ObjectIndex index = await Tier.GetIndexAsync(entry);
            cleaner.UseAborted(index.Aborted);
            await foreach ((BatchHeader header, ReadOnlyMemory<byte> batch) in Tier.ScanAsync(entry, index.ListWindows(), stop))
            {
                if (header.NextOffset.Value > cleanedTo && !cleaner.TryMap(header, batch.Span))
                {
                    return header.BaseOffset;
                }
            }
        }
        return new Offset(dirty[^1].Next);
    }

    // Without a cleaner, the batches are copied as they are.
    private async Task RewriteAsync(List<TierEntry> group, BatchCleaner? cleaner, Offset mappedTo, CancellationToken stop)
    {
        using var builder = new ObjectBuilder((int)group.Sum(entry => entry.SizeBytes));
        using var cleaned = new PooledBuffer();
        // The last batch's header stays, so that a reader reaches the object's end.
        HashSet<Offset> last = [new(group[^1].Next - 1)];
        List<AbortedRange> aborted = [];
        cleaner?.HasChanged = group.Count > 1;
        foreach (TierEntry entry in group)
        {
            ObjectIndex index = await Tier.GetIndexAsync(entry);
            cleaner?.UseAborted(index.Aborted);
            // A transaction that ended in the cleaned part has no records left.
            aborted.AddRange(index.Aborted.Where(range => range.MarkerOffset >= mappedTo));
            await foreach ((BatchHeader header, ReadOnlyMemory<byte> batch) in Tier.ScanAsync(entry, index.ListWindows(), stop))
            {
                cleaned.Truncate(0);
                cleaner?.Clean(header, batch.Span, mappedTo, last, cleaned);
                ReadOnlySpan<byte> kept = cleaner is null ? batch.Span : cleaned.WrittenSpan;
                if (BatchHeader.TryRead(kept, out BatchHeader remaining))
                {
                    builder.Add(remaining, kept);
                }
            }
        }
        cleaner?.KeptMarkers.Clear();
        if (cleaner?.HasChanged != false)
        {
            byte[] producers = await Tier.ReadProducersAsync(group[^1], stop);
            await writer.CommitAsync(
                builder.Finish(group[^1] with { From = group[0].From }, producers, aborted.Distinct().OrderBy(range => range.MarkerOffset)),
                (manifest, entries, entry) =>
                    manifest.Entries is [var oldest, ..] && oldest.From <= entry.From
                        ? entries.ReplaceAsync(manifest, (entry.From, entry.Next), [entry], stop)
                        : throw new TierException("Retention removed objects while they were rewritten."),
                stop
            );
        }
    }
}
