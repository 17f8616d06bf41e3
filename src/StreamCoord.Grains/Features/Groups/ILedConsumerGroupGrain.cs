using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// A group on its presumed coordinator. Calls return an error if that silo is not the coordinator. Key: <see cref="NodeKey"/> of the node
/// and the group id.
/// </summary>
[Alias("StreamCoord.ILedConsumerGroupGrain")]
internal interface ILedConsumerGroupGrain : IConsumerGroupGrain;
