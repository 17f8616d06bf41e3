namespace StreamCoord.Partitions;

/// <summary>
/// Reads from this silo's follower replicas (KIP-392), up to the last high watermark received from the leader, which can lag slightly.
/// Replicated offsets above it return <see cref="ErrorCode.OffsetNotAvailable"/> with the partition's offset range. A range reports the
/// newest leader epoch known to this silo.
/// </summary>
/// <remarks>
/// Reads return only committed records. A follower that loses its leader or falls out of sync keeps responding, but with no new records.
/// </remarks>
internal interface ILocalFollowers : IReadablePartitions;
