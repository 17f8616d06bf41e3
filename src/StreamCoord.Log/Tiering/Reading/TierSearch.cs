using StreamCoord.Log.Epochs;
using StreamCoord.Log.Reading;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>Looks up offsets, times and epochs over both tiers of a log. Stateless.</summary>
internal sealed class TierSearch(LogContext context, LogPositions positions, LogTier logTier)
{
    // Below the timeout of a grain call.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan EstimateTimeout = TimeSpan.FromSeconds(1);

    public async Task<OffsetReply> FindOffsetAsync(
        long timestampMs,
        IsolationLevel isolation,
        Func<long, IsolationLevel, Task<OffsetReply>> findLocal
    )
    {
        try
        {
            return await SearchAsync(timestampMs, isolation, findLocal).WaitAsync(Timeout, context.Time);
        }
        catch (Exception failure) when (failure is TierException or TimeoutException)
        {
            (ErrorCode error, string message) =
                failure is TierException
                    ? (ErrorCode.KafkaStorageError, failure.Message)
                    : (ErrorCode.RequestTimedOut, "The tier did not respond in time. Retry.");
            return new OffsetReply(error, message, Offset.None, -1, LeaderEpoch.Unknown);
        }
    }

    /// <summary>
    /// Estimates a record's time from the index, or returns -1. Lags are measured often, and must not cost a download each.
    /// </summary>
    public async Task<long> FindTimestampAsync(Offset offset)
    {
        Task<long> estimate = EstimateAsync().WaitAsync(EstimateTimeout, context.Time);
        return (await Task.WhenAny(estimate)).Exception is null ? await estimate : -1;

        async Task<long> EstimateAsync() =>
            await logTier
                .Remote.Tier.ListAsync((await logTier.Remote.FindManifestAsync(offset + 1)).Entries, each => each.Next > offset.Value)
                .FirstOrDefaultAsync()
                is { } entry
                ? (await logTier.Remote.Tier.GetIndexAsync(entry))
                    .Blocks.Where(block => block.Next > offset.Value)
                    .Select(block => block.MaxTimestampMs)
                    .FirstOrDefault(-1)
                : -1;
    }

    /// <summary>Corrects the end of an epoch that is older than all on this disk.</summary>
    public async Task<EpochStart> FindEpochEndAsync(LeaderEpoch epoch, EpochStart local)
    {
        IReadOnlyList<TierEpoch> epochs = (await logTier.Remote.FindManifestAsync(local.StartOffset)).Epochs;
        long end = epochs.FirstOrDefault(each => each.Epoch > epoch.Value)?.From ?? local.StartOffset.Value;
        return new EpochStart(
            new(epochs.LastOrDefault(each => each.Epoch <= epoch.Value)?.Epoch ?? epoch.Value),
            Offset.Max(positions.ReadableStart, new(end))
        );
    }

    private async Task<OffsetReply> SearchAsync(
        long timestampMs,
        IsolationLevel isolation,
        Func<long, IsolationLevel, Task<OffsetReply>> findLocal
    )
    {
        // The disk is searched first, so that what it drops meanwhile is found in the tier.
        OffsetReply local = await findLocal(timestampMs, isolation);
        (Offset start, Offset end) = (positions.ReadableStart, Offset.Min(positions.Start, positions.ReadableEnd(isolation)));
        switch (timestampMs)
        {
            case OffsetTimestamps.Earliest when logTier.Exists && logTier.IsRemote(local.Offset):
                return local with { LeaderEpoch = logTier.Remote.Known?.EpochOf(local.Offset.Value) ?? LeaderEpoch.Unknown };
            case OffsetTimestamps.LatestTiered or OffsetTimestamps.EarliestPendingUpload:
                TierManifest uploaded = await logTier.Remote.FindManifestAsync(logTier.TieredEnd);
                long offset =
                    timestampMs == OffsetTimestamps.LatestTiered
                        ? (uploaded.End > start.Value ? uploaded.End - 1 : -1)
                        : Math.Max(uploaded.End, start.Value);
                return local with
                {
                    Offset = new(offset),
                    LeaderEpoch = offset < uploaded.End ? uploaded.EpochOf(offset) : positions.Epochs.Before(new(offset + 1)),
                };
            case >= 0 or OffsetTimestamps.MaxTimestamp when start < end:
                TierManifest manifest = await logTier.Remote.FindManifestAsync(end);
                long wantedMs =
                    timestampMs >= 0
                        ? timestampMs
                        : await FindNewestMsAsync(logTier.Remote.Tier, manifest.Entries, (start, end), Math.Max(0, local.TimestampMs));
                return await FindFirstAsync(logTier.Remote.Tier, manifest, (start, end), wantedMs) is { } found
                    ? new(ErrorCode.None, null, found.Offset, found.TimestampMs, found.Epoch)
                    : local;
            default:
                return local;
        }
    }

    private static async Task<TimedRecord?> FindFirstAsync(
        Tier tier,
        TierManifest manifest,
        (Offset Start, Offset End) range,
        long timestampMs
    )
    {
        await foreach (TierEntry entry in tier.ListAsync(manifest.Entries, each => Overlaps(each, range) && each.NewestMs >= timestampMs))
        {
            IEnumerable<ObjectBlock> blocks = (await tier.GetIndexAsync(entry)).Blocks.Where(block =>
                block.Next > range.Start.Value && block.MaxTimestampMs >= timestampMs
            );
            await foreach ((BatchHeader header, ReadOnlyMemory<byte> batch) in ScanAsync(tier, entry, blocks))
            {
                if (header.MaxTimestampMs >= timestampMs && LogTimeSearch.FirstInBatch(batch.Span, timestampMs, range.Start) is { } found)
                {
                    return found.Offset < range.End ? found : null;
                }
            }
        }
        return null;
    }

    // The stored maxima may belong to deleted records, so they only say where to look. The newest are tried first.
    private static async Task<long> FindNewestMsAsync(
        Tier tier,
        IReadOnlyList<TierEntry> entries,
        (Offset Start, Offset End) range,
        long newestMs
    )
    {
        foreach (
            TierEntry entry in entries
                .OrderByDescending(each => each.NewestMs)
                .Where(each => Overlaps(each, range) && each.NewestMs > newestMs)
        )
        {
            if (entry.Level > 0)
            {
                newestMs = await FindNewestMsAsync(tier, await tier.GetPageAsync(entry), range, newestMs);
                continue;
            }
            IEnumerable<ObjectBlock> blocks = (await tier.GetIndexAsync(entry))
                .Blocks.OrderByDescending(block => block.MaxTimestampMs)
                .Where(block => block.Next > range.Start.Value && block.MaxTimestampMs > newestMs);
            await foreach ((BatchHeader header, ReadOnlyMemory<byte> batch) in ScanAsync(tier, entry, blocks))
            {
                newestMs =
                    header.BaseOffset < range.End ? Math.Max(newestMs, LogTimeSearch.NewestInBatch(batch.Span, range.Start)) : newestMs;
            }
        }
        return newestMs;
    }

    private static bool Overlaps(TierEntry entry, (Offset Start, Offset End) range) =>
        entry.Next > range.Start.Value && entry.From < range.End.Value;

    private static IAsyncEnumerable<(BatchHeader, ReadOnlyMemory<byte>)> ScanAsync(
        Tier tier,
        TierEntry entry,
        IEnumerable<ObjectBlock> blocks
    ) => tier.ScanAsync(entry, blocks.Select(block => new ArraySegment<ObjectBlock>([block])), CancellationToken.None);
}
