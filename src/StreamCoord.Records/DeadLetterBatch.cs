using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Records;

/// <summary>Copies a record into a dead letter, or back. Stateless.</summary>
public static class DeadLetterBatch
{
    /// <summary>Builds a batch of one record, in which the given headers replace those of earlier dead letters and redrives.</summary>
    public static RecordData Of(RecordSlice? original, IEnumerable<RecordHeader> headers, long timestampMs)
    {
        List<RecordHeader> kept = [];
        foreach (RecordHeaderView header in original is { } record ? record.Headers : default)
        {
            if (header.Name != QueueHeaders.OnlyGroup && !header.Name.StartsWith(QueueHeaders.DeadLetter, StringComparison.Ordinal))
            {
                kept.Add(header.Value.IsNull ? new(header.Name, null) : new(header.Name, header.Value.ToArray()));
            }
        }
        using var builder = new RecordBatchBuilder();
        builder.Append(timestampMs, BytesOf(original?.Key), BytesOf(original?.Value), [.. kept, .. headers]);
        return builder.Build();
    }

    private static NullableBytes BytesOf(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? present.Span : NullableBytes.Null;
}
