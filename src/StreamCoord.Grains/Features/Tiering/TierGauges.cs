using StreamCoord.Figures;
using StreamCoord.Grains.Jobs;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <summary>The bytes of all tiered topics.</summary>
internal sealed class TierGauges(Tiers tiers, TierJob job) : IGaugeSource
{
    public async Task<IReadOnlyList<Gauge>> MeasureAsync()
    {
        TieredPartition[] all = await tiers.ListPartitionsAsync();

        // Only a leader reports a partition. Without it, the sums would look as if objects had been deleted.
        return job.Uploaded.Except(all.Select(each => each.Partition)).Any()
            ? []
            :
            [
                new(GaugeNames.TierLocal, all.Sum(each => each.LocalBytes)),
                new(GaugeNames.TierRemote, all.Sum(each => each.RemoteBytes)),
                new(GaugeNames.TierPending, all.Sum(each => each.PendingBytes)),
            ];
    }
}
