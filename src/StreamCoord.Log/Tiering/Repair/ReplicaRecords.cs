using StreamCoord.Log.Producers;

namespace StreamCoord.Log.Tiering;

/// <summary>A replica whose disk can replace a damaged object.</summary>
/// <param name="LocalStart">The first offset on its disk.</param>
/// <param name="UploadAsync">Runs <see cref="UploadFromAsync"/> on its silo, with a key and two offsets.</param>
public sealed record ReplicaRecords(Offset LocalStart, Func<string, long, long, Task<TierEntry>> UploadAsync)
{
    /// <summary>Uploads one object with the first committed records of a range. The leader chooses its key, and commits it.</summary>
    /// <exception cref="IOException">The disk lacks the records, or the upload failed.</exception>
    public static async Task<TierEntry> UploadFromAsync(PartitionLog log, string key, long from, long to, CancellationToken stop)
    {
        ProducerStates producers = await log.Files.QueryAsync(open => LocalRanges.ProducersAt(open, new(from)));
        using var local = new LocalObject(log, log.Files.KnownSizeBytes ?? 0);
        if (await local.BuildAsync(new(from), Offset.Min(new(to), log.LastStableOffset), producers) is not { } built)
        {
            throw new TierException($"The disk does not have offset {from}.");
        }
        await log.Tier.Remote.Tier.PutAsync(key, built.Content, stop);
        return built.Entry with { Key = key };
    }
}
