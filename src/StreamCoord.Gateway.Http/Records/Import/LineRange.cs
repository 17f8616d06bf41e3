namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// A range of lines whose records go to the same partition, possibly interleaved with lines for other partitions. Immutable.
/// </summary>
/// <param name="Partition">The partition; null for records that may go to any.</param>
/// <param name="First">The first line, counted from 1.</param>
/// <param name="Last">The last line.</param>
/// <param name="HasAllLines">Whether every line between the two belongs to the range.</param>
internal sealed record LineRange(int? Partition, long First, long Last, bool HasAllLines = false);
