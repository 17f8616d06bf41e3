namespace StreamCoord.Api.Models;

/// <summary>A committed value or tombstone of a key.</summary>
/// <param name="Etag">The value of <c>If-Match</c> for the next write.</param>
/// <param name="PartitionSource">
/// What chose the partition: <c>request</c>, <c>etag</c>, <c>existing_key</c>, or <c>default_partitioner</c> for a new key.
/// </param>
public sealed record KeyWrite(string Topic, int Partition, long Offset, long Timestamp, string Etag, string PartitionSource);

/// <summary>A page of a key's records.</summary>
/// <param name="NextOffset">The offset at which the next page starts; null after the last record.</param>
public sealed record KeyPreviews(IReadOnlyList<RecordPreview> Records, long? NextOffset);

/// <summary>The key index of a partition's leader.</summary>
/// <param name="State">ready, building, failed, or unknown if the leader did not respond.</param>
/// <param name="LagOffsets">The offsets that are not indexed yet.</param>
/// <param name="Entries">The indexed records, including deleted ones that the index has not dropped yet.</param>
/// <param name="Problem">Why it has failed or is unknown.</param>
public sealed record PartitionKeyIndex(int Partition, string State, long LagOffsets, long Entries, long SizeBytes, string? Problem);

/// <summary>The key index of a topic. The figures are the sums of its partitions.</summary>
/// <param name="State">off, or the worst state of a partition.</param>
public sealed record KeyIndexSummary(
    string State,
    long LagOffsets,
    long Entries,
    long SizeBytes,
    IReadOnlyList<PartitionKeyIndex> Partitions
)
{
    /// <summary>The state and the figures as sentences.</summary>
    public string Describe() =>
        State == "off"
            ? "off."
            : $"{State}, {Counted.Of(Entries, "entry", "entries")}, {Amounts.Size(SizeBytes)} on disk."
                + (LagOffsets > 0 ? $" {Counted.Of(LagOffsets, "offset is", "offsets are")} not indexed yet." : "")
                + (
                    Partitions.FirstOrDefault(each => each.Problem is not null) is { } bad
                        ? $" Partition {bad.Partition}: {bad.Problem}"
                        : ""
                );
}
