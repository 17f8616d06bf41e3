using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>A record to append, with its key and value as they will be stored. Immutable.</summary>
/// <param name="TimestampMs">The record's time in milliseconds since 1970.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The value, or null.</param>
/// <param name="Headers">The headers, in their order.</param>
internal record NewRecord(long TimestampMs, byte[]? Key, byte[]? Value, RecordHeader[] Headers)
{
    /// <summary>The upper bound of the record's encoded size.</summary>
    public long SizeBytesMax =>
        RecordBatchBuilder.RecordSizeBytesMax(Key?.Length ?? 0, Value?.Length ?? 0) + Headers.Sum(HeaderSizeBytesMax);

    /// <summary>True if a topic without a key index must refuse the record, instead of ignoring its condition.</summary>
    public bool NeedsKeyIndex { get; init; }

    /// <summary>The topic from which its condition's offset was read, or null if that is unknown.</summary>
    public TopicId? Origin { get; init; }

    public bool HasCondition => Array.Exists(Headers, header => header.Name == AppendCondition.HeaderName);

    public bool HasNextOffsetCondition =>
        Array.Exists(Headers, header =>
            header.Name == AppendCondition.HeaderName
            && AppendCondition.TryParse(header.Value.GetValueOrDefault().Span, out AppendCondition condition)
            && condition.Kind == ConditionKind.NextOffset
        );

    // Two lengths of at most five bytes, and a name of at most three bytes a character.
    private static long HeaderSizeBytesMax(RecordHeader header) => 10 + (3L * header.Name.Length) + (header.Value?.Length ?? 0);
}
