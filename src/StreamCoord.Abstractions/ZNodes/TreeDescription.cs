namespace StreamCoord.ZNodes;

/// <summary>This silo's znode tree statistics, for monitoring. Immutable.</summary>
/// <param name="NodeCount">The number of znodes.</param>
/// <param name="EphemeralCount">The number of ephemeral znodes.</param>
/// <param name="SessionCount">The number of live sessions.</param>
/// <param name="WatchCount">The number of watches on this silo, counting each kind separately.</param>
/// <param name="DataBytes">The total of path characters and data bytes, as ZooKeeper counts it.</param>
/// <param name="LogBytes">The size of the tree's log on disk.</param>
internal sealed record TreeDescription(int NodeCount, int EphemeralCount, int SessionCount, int WatchCount, long DataBytes, long LogBytes);
