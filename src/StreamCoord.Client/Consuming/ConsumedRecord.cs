using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client;

/// <summary>
/// A consumed record. The key and value are slices of the fetch buffer. Records read individually stay valid as long as they are
/// referenced; records of a <see cref="ConsumedBatch"/> are valid only as long as the batch. A slice keeps the whole fetch buffer in
/// memory, so copy the data if you retain only a few records.
/// </summary>
public readonly struct ConsumedRecord
{
    private readonly RecordSlice _record;

    // A reference is smaller than the topic id, which only reads by key have.
    private readonly KeyResult? _source;

    internal ConsumedRecord(TopicPartition partition, in RecordSlice record, KeyResult? source = null) =>
        (Partition, _record, _source) = (partition, record, source);

    /// <summary>The id of its topic if it was read by key, which binds a conditional write to that topic. Otherwise null.</summary>
    public TopicId? TopicId => _source?.TopicId;

    /// <summary>The partition that the record was read from.</summary>
    public TopicPartition Partition { get; }

    /// <summary>The record's offset.</summary>
    public Offset Offset => _record.Offset;

    /// <summary>The timestamp in milliseconds since 1970; the log append time if the topic is configured to use it.</summary>
    public long TimestampMs => _record.TimestampMs;

    /// <summary>The key, or null.</summary>
    public ReadOnlyMemory<byte>? Key => _record.Key;

    /// <summary>The value; null for a tombstone.</summary>
    public ReadOnlyMemory<byte>? Value => _record.Value;

    /// <summary>Marks the records that only a consumer with <see cref="IsolationLevel.ReadUncommitted"/> gets.</summary>
    public TransactionOutcome Transaction { get; internal init; }

    /// <summary>The number of headers.</summary>
    public int HeaderCount => _record.HeaderCount;

    /// <summary>The headers in order, for <c>foreach</c>. They are parsed on demand.</summary>
    public RecordHeaders Headers => _record.Headers;

    /// <summary>The key as UTF-8 text, or null.</summary>
    public string? KeyText => Text(Key);

    /// <summary>The value as UTF-8 text, or null.</summary>
    public string? ValueText => Text(Value);

    /// <summary>The text of the first header with this name; null if there is none or its value is null.</summary>
    public string? HeaderText(string name)
    {
        foreach (RecordHeaderView header in Headers)
        {
            if (header.Name == name)
            {
                return header.Value.IsNull ? null : Encoding.UTF8.GetString(header.Value.Span);
            }
        }
        return null;
    }

    /// <summary>The record as <see cref="RecordCursor"/> read it. Nothing is copied.</summary>
    public RecordSlice AsSlice() => _record;

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? Encoding.UTF8.GetString(present.Span) : null;
}
