namespace StreamCoord.Groups;

/// <summary>
/// Marks the offset of a processor or a stream provider, which reads a fixed number of partitions. Such a reader never joins its group,
/// and would repeat all its work without the offset, so the offset does not expire.
/// </summary>
/// <param name="PartitionCount">The partitions over which it expects the topic's keys to be spread.</param>
/// <param name="Stray"><see cref="Offset.None"/>. The previous release takes any other value for a record that was skipped.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeyedReading")]
internal sealed record KeyedReading([property: Id(0)] int PartitionCount, [property: Id(1)] Offset Stray);
