using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>A record to produce, with its key and value as they will be stored. Immutable.</summary>
/// <param name="Partition">The requested partition, or null.</param>
/// <param name="TimestampMs">The record's time in milliseconds since 1970.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The value, or null.</param>
/// <param name="Headers">The headers, in their order.</param>
/// <param name="KeyFormat">The format the key came in; null when there was no key member.</param>
/// <param name="ValueFormat">The format the value came in; null when there was no value member.</param>
internal sealed record ProduceRecord(
    int? Partition,
    long TimestampMs,
    byte[]? Key,
    byte[]? Value,
    RecordHeader[] Headers,
    string? KeyFormat,
    string? ValueFormat
) : NewRecord(TimestampMs, Key, Value, Headers)
{
    public RecordEncoders Encoders { get; init; }
}
