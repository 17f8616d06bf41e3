using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// A partition on the silo believed to be its leader. The key is the <see cref="NodeKey"/> of the node and the partition. If that silo is
/// not the leader, calls return an error instead of being forwarded.
/// </summary>
[Alias("StreamCoord.ILedPartitionGrain")]
internal interface ILedPartitionGrain : IPartitionGrain, IPartitionKeysGrain;

/// <inheritdoc cref="ILedPartitionGrain"/>
[Reentrant, NodePlacement, GrainType("led-partition")]
internal sealed class LedPartitionGrain(PartitionServices parts) : PartitionGrain(parts), ILedPartitionGrain, IGetsForwardedCalls
{
    /// <inheritdoc/>
    protected override string PartitionKey => NodeKey.Parse(this.GetPrimaryKeyString()).Key;

    /// <inheritdoc/>
    protected override bool PassesOn => false;
}
