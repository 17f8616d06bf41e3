using System.Runtime.CompilerServices;
using StreamCoord.Records;

namespace StreamCoord.Log.Tiering;

/// <summary>Reads uploaded batches without a log, for a manifest that does not change, such as a backup's. Stateless.</summary>
public static class TierScan
{
    /// <summary>Downloads and checks the batches that have offsets in a range, in order. Each is valid until the next is read.</summary>
    /// <exception cref="TierException">The store failed, or an object is missing or damaged.</exception>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Tier tier,
        TierManifest manifest,
        Offset from,
        Offset to,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        await foreach (TierEntry entry in tier.ListAsync(manifest.Entries, each => each.Next > from.Value && each.From < to.Value))
        {
            ObjectIndex index = await tier.ReadIndexAsync(entry, stop);
            await foreach (
                (BatchHeader header, ReadOnlyMemory<byte> batch) in tier.ScanAsync(entry, index.ListWindows(from.Value, to.Value), stop)
            )
            {
                if (header.NextOffset > from && header.BaseOffset < to)
                {
                    yield return batch;
                }
            }
        }
    }
}
