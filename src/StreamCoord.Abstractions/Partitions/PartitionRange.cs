namespace StreamCoord.Partitions;

/// <summary>A partition's offset range. Invariant: LogStart &lt;= LastStable &lt;= HighWatermark.</summary>
/// <param name="LogStart">The first retained offset.</param>
/// <param name="LastStable">The last stable offset.</param>
/// <param name="HighWatermark">The high watermark. Consumers can read the records below it.</param>
/// <param name="Epoch">The leader epoch, or <see cref="LeaderEpoch.Unknown"/> while the leader needs a new one.</param>
internal readonly record struct PartitionRange(Offset LogStart, Offset LastStable, Offset HighWatermark, LeaderEpoch Epoch);
