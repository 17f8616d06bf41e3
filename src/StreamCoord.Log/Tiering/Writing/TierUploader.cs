using StreamCoord.Log.Producers;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Uploads a leader's records, one object at a time. Only flushed records below the last stable offset qualify, so an object's transactions
/// are all decided. Each method is for one caller at a time.
/// </summary>
internal sealed class TierUploader(PartitionLog log, LeaderEpoch epoch, ManifestWriter writer)
{
    private const int ReadBytes = 1024 * 1024;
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
            long sizeBytes = from >= end ? 0 : await log.QueryAsync(open => LocalRanges.BytesFrom(open, from));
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
        (TierManifest before, Offset from) = (writer.Current, From);
        ProducerStates producers = await TakeProducersAsync(before, from, stop);
        List<TierEpoch> epochs = [.. before.Epochs];
        using var builder = new ObjectBuilder((int)Math.Min(writer.Tier.Options.ObjectBytes, 2 * PendingBytes));
        Offset next = await FillAsync(builder, from, producers, epochs);
        AbortedRange[] aborted = await log.QueryAsync(open => LocalRanges.AbortedIn(open, from, next));
        // A replica that no longer leads may have been truncated during the reads.
        if (next == from || log.Epoch != epoch)
        {
            return 0;
        }
        producers.Expire(log.Context.Options.ProducerIdExpirationMs, log.Context.Now);
        producers.Undecided.ForgetBelow(next);
        var draft = new TierEntry("", from.Value, next.Value, 0, log.Context.NowMs, 0, 0);
        await writer.CommitAsync(
            builder.Finish(draft, ProducerSnapshot.At(next, producers), aborted),
            async (manifest, entry) =>
                manifest.End != before.End
                    ? throw new TierException("The partition's manifest changed during an upload.")
                    : manifest with
                    {
                        Start = Math.Max(manifest.Start, log.StartOffset.Value),
                        End = next.Value,
                        Entries = await writer.AppendAsync(manifest.Entries, entry, stop),
                        Epochs = [.. epochs.TakeLast(EpochsMax)],
                    },
            stop
        );
        _producers = (next, producers);
        return builder.SizeBytes;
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
        catch (TierException failure) when (failure.InnerException is null or FileNotFoundException)
        {
            // A damaged or missing object must not stop later uploads.
        }
        return await log.QueryAsync(open => LocalRanges.ProducersAt(open, from));
    }

    private async Task<Offset> FillAsync(ObjectBuilder builder, Offset next, ProducerStates producers, List<TierEpoch> epochs)
    {
        for (Offset limit = Limit, read = Offset.None; next < limit && next > read; )
        {
            ReplicaRead chunk = await log.ReadForReplicaAsync(read = next, ReadBytes);
            using RecordData data = chunk.Data;
            if (chunk.Damage is { } damage && builder.SizeBytes == 0)
            {
                throw new TierException($"Offsets {damage.From} up to {damage.To} are damaged on this disk, and cannot be uploaded.");
            }
            for (
                var batches = new BatchSequence(data.Bytes.Span);
                batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch);
                next = header.NextOffset
            )
            {
                if (
                    header.NextOffset > limit
                    || (builder.SizeBytes > 0 && builder.SizeBytes + batch.Length > writer.Tier.Options.ObjectBytes)
                )
                {
                    return next;
                }
                builder.Add(header, batch);
                _ = producers.Appended(header, batch);
                if (epochs.Count == 0 || epochs[^1].Epoch != header.LeaderEpoch.Value)
                {
                    epochs.Add(new TierEpoch(header.LeaderEpoch.Value, header.BaseOffset.Value));
                }
            }
        }
        return next;
    }

    // SinceMs is when the first of the records was noticed, on the steady clock.
    private sealed record Backlog(Offset From, Offset End, long SizeBytes, long SinceMs);
}
