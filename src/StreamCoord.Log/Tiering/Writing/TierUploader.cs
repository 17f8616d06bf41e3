using StreamCoord.Log.Producers;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Uploads a leader's records, one object at a time. Only flushed records below the last stable offset qualify, so an object's transactions
/// are all decided. Each method is for one caller at a time.
/// </summary>
internal sealed class TierUploader(PartitionLog log, LeaderEpoch epoch, ManifestWriter writer)
{
    private const int ProducerBytesMax = 8 * 1024;
    private const int EpochsMax = 64;

    // The producer state at the manifest's end. Null after a failed upload has advanced it.
    private (Offset At, ProducerStates States)? _producers;
    private volatile Backlog _backlog = new(Offset.None, Offset.None, 0, 0);

    /// <summary>The size of the records that are not uploaded, as last measured.</summary>
    public long PendingBytes => _backlog.SizeBytes;

    public bool IsDue =>
        From < Limit
        && log.Config.Uploads
        && _backlog is var backlog
        && backlog.From == From
        && (backlog.SizeBytes >= DueBytes || DueInMs <= 0);

    public long DueInMs =>
        Math.Min(Math.Min(writer.Tier.Options.UploadIntervalMs, log.Config.SegmentMs), Unless(log.Config.LocalRetentionMs))
        - (log.Context.Now.SteadyMs - _backlog.SinceMs);

    public Offset From => Offset.Max(new(writer.Current.End), log.LocalStartOffset);

    // Small segments and a small local retention both ask for earlier uploads.
    private long DueBytes =>
        Math.Min(Math.Min(writer.Tier.Options.ObjectBytes, log.Config.SegmentBytes), Unless(log.Config.LocalRetentionBytes));

    private Offset Limit => Offset.Min(log.LastStableOffset, log.FlushedOffset);

    /// <summary>Does not open a log that has not changed. May run concurrently with an upload.</summary>
    public async Task<long> MeasureAsync()
    {
        (Backlog known, Offset from, Offset end) = (_backlog, From, log.EndOffset);
        if ((known.From, known.End) != (from, end))
        {
            long sizeBytes = from >= end ? 0 : await log.Files.QueryAsync(open => LocalRanges.BytesFrom(open, from));
            _backlog = known = new Backlog(
                from,
                end,
                sizeBytes,
                known.From == from && known.SizeBytes > 0 ? known.SinceMs : log.Context.Now.SteadyMs
            );
        }
        return known.SizeBytes;
    }

    /// <summary>Returns the size of the object.</summary>
    public async Task<int> UploadAsync(CancellationToken stop)
    {
        await writer.Tier.RequireOwnerAsync(writer.Owner, stop);
        (TierManifest before, Offset from) = (writer.Current, From);
        ProducerStates producers = await TakeProducersAsync(before, from, stop);
        using var local = new LocalObject(log, 2 * PendingBytes);
        // A replica that no longer leads may have been truncated during the reads.
        if (await local.BuildAsync(from, Limit, producers) is not { } built || log.Epoch != epoch)
        {
            return 0;
        }
        IEnumerable<TierEpoch> begun = local.Epochs.Skip(before.Epochs is [.., var last] && last.Epoch == local.Epochs[0].Epoch ? 1 : 0);
        await writer.CommitAsync(
            built,
            async (manifest, entries, entry) =>
                manifest.End != before.End
                    ? throw new TierException("The partition's manifest changed during an upload.")
                    : manifest with
                    {
                        Start = Math.Max(manifest.Start, log.StartOffset.Value),
                        End = entry.Next,
                        Entries = await entries.AppendAsync(manifest.Entries, entry, stop),
                        Epochs = [.. before.Epochs.Concat(begun).TakeLast(EpochsMax)],
                        Producers = local.Producers.Length <= ProducerBytesMax ? local.Producers : default,
                    },
            stop
        );
        _producers = (new(built.Entry.Next), producers);
        return (int)built.Entry.SizeBytes;
    }

    private static long Unless(long limit) => limit < 0 ? long.MaxValue : limit;

    private async Task<ProducerStates> TakeProducersAsync(TierManifest manifest, Offset from, CancellationToken stop)
    {
        ((Offset At, ProducerStates States)? kept, _producers) = (_producers, null);
        if (kept?.At == from)
        {
            return kept.Value.States;
        }
        var producers = new ProducerStates();
        try
        {
            if (
                manifest.End == from.Value
                && ProducerSnapshot.TryParse(await writer.Tier.FindProducersAsync(manifest, stop), "", producers) is not null
            )
            {
                return producers;
            }
        }
        catch (TierException failure) when (failure.IsDamage)
        {
            // A damaged or missing object must not stop later uploads.
        }
        return await log.Files.QueryAsync(open => LocalRanges.ProducersAt(open, from));
    }

    // SinceMs is when the first of the records was noticed, on the steady clock.
    private sealed record Backlog(Offset From, Offset End, long SizeBytes, long SinceMs);
}
