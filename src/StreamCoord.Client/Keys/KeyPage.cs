namespace StreamCoord.Client;

/// <summary>Some records of a key.</summary>
/// <param name="Records">The records, in the query's order.</param>
/// <param name="Resume">The <see cref="Partitions.KeyQuery.From"/> of the next page, which may be empty; null after the last one.</param>
public sealed record KeyPage(IReadOnlyList<ConsumedRecord> Records, Offset? Resume);
