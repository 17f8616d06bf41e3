namespace StreamCoord.Quorum.Storage;

/// <summary>Identifies a store. Members exchange Raft messages only within one store.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Id">Random, chosen when the store is created.</param>
/// <param name="Generation">The number of recoveries. A later generation replaces the cluster's earlier stores.</param>
internal sealed record StoreIdentity(string ClusterId, Guid Id, int Generation);
