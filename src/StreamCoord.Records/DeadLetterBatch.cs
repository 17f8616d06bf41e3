using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Records;

/// <summary>Copies a record into a dead letter, or back. Stateless.</summary>
internal static class DeadLetterBatch
{
    /// <summary>Builds a batch of one record, in which the given headers replace those that queues have used.</summary>
    public static RecordData Of(RecordSlice? original, IEnumerable<RecordHeader> headers, long timestampMs)
    {
        using var builder = new RecordBatchBuilder();
        if (original is { } record)
        {
            builder.AppendCopy(timestampMs, record, IsOfQueues, headers);
        }
        else
        {
            builder.Append(timestampMs, NullableBytes.Null, NullableBytes.Null, [.. headers]);
        }
        return builder.Build();
    }

    /// <summary>
    /// Appends such a batch durably, and takes its memory. The original may have fitted into its topic only because it was compressed, so
    /// a batch that is too large is compressed and tried again.
    /// </summary>
    public static async Task<AppendReply> AppendAsync(IPartitionGrain partition, RecordData batch)
    {
        AppendReply reply = await partition.Append(CopyOf(batch)).ConfigureAwait(false);
        if (reply.Error == ErrorCode.MessageTooLarge)
        {
            batch = Compress(batch);
            reply = await partition.Append(CopyOf(batch)).ConfigureAwait(false);
        }
        // After a failure, the log may still use the bytes.
        if (reply.Error == ErrorCode.None)
        {
            batch.Dispose();
        }
        return reply;
    }

    /// <summary>Returns the value of <see cref="QueueHeaders.Redriven"/> for a record in a topic.</summary>
    public static string MarkOf(string topic, in RecordSlice record) =>
        $"{topic}:{Crc32C.Compute(record.Key.GetValueOrDefault().Span):x8}{Crc32C.Compute(record.Value.GetValueOrDefault().Span):x8}";

    private static AppendRequest CopyOf(RecordData batch) => new(batch, RequiredAcks.All) { Conditions = ConditionHandling.Ignored };

    private static RecordData Compress(RecordData batch)
    {
        using var records = new RecordCursor(batch.Bytes);
        using var builder = new RecordBatchBuilder { Codec = CompressionCodec.Zstd };
        while (records.MoveNext(out RecordSlice record))
        {
            builder.AppendCopy(record.TimestampMs, record);
        }
        return builder.Build();
    }

    private static bool IsOfQueues(string header) =>
        header is QueueHeaders.OnlyGroup or QueueHeaders.Redriven or QueueHeaders.NotBefore
        || header.StartsWith(QueueHeaders.DeadLetter, StringComparison.Ordinal);
}
