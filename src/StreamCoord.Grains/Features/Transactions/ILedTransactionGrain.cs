using StreamCoord.Grains.Cluster;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// A transactional id on its presumed coordinator. Calls return an error if that silo is not the coordinator. Key: <see cref="NodeKey"/> of
/// the node and the id.
/// </summary>
[Alias("StreamCoord.ILedTransactionGrain")]
internal interface ILedTransactionGrain : ITransactionGrain;
