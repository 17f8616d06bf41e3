using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Adapts a partition log for the replication state machines. Stateless.</summary>
internal sealed class ReplicaLogView(PartitionLog log) : IReplicaLog
{
    /// <inheritdoc/>
    public Offset StartOffset => log.LocalStartOffset;

    /// <inheritdoc/>
    public Offset ReadableStart => log.StartOffset;

    /// <inheritdoc/>
    public Offset TieredEnd => log.Tier.TieredEnd;

    /// <inheritdoc/>
    public Offset EndOffset => log.EndOffset;

    /// <inheritdoc/>
    public Offset FlushedOffset => log.FlushedOffset;

    /// <inheritdoc/>
    public LeaderEpoch EpochBefore(Offset offset) => log.EpochBefore(offset);

    /// <inheritdoc/>
    public Offset EndOf(LeaderEpoch epoch) => log.EndOfEpoch(epoch);
}
