using StreamCoord.ZNodes;

namespace StreamCoord.Protocol.ZooKeeper.Client;

/// <summary>A response from a ZooKeeper server.</summary>
/// <param name="Error">The error code.</param>
/// <param name="Record">The response body; absent on error.</param>
public readonly record struct ZooKeeperAnswer<TRecord>(ZNodeError Error, TRecord Record);
