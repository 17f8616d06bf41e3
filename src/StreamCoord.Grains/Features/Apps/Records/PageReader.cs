using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Apps;

/// <summary>Turns a committed fetch into a page, without transaction markers and aborted records. Pure; thread-safe.</summary>
internal static class PageReader
{
    /// <summary>Compressed batches can hold far more than was fetched.</summary>
    private const int PageBytesMax = 2 * 1024 * 1024;

    /// <summary>The page has its own copy of each record.</summary>
    /// <exception cref="StreamCoordException">A batch is malformed.</exception>
    public static RecordPage Read(TopicPartition partition, FetchReply reply, Offset from, int countMax)
    {
        // A record takes about 15 bytes more here than in its batch.
        var records = new PackedRecords.Builder(reply.Data.Bytes.Length + (reply.Data.Bytes.Length / 6));
        (Offset next, long sizeBytes) = (from, 0);
        var outcomes = new TransactionOutcomes(reply, IsolationLevel.ReadCommitted);
        var batches = new BatchSequence(reply.Data.Bytes.Span);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (outcomes.Shows(header, batch) && header.NextOffset > from)
            {
                using var cursor = new RecordCursor(reply.Data.Bytes.Slice(batches.ConsumedBytes - header.SizeBytes, header.SizeBytes));
                while (cursor.MoveNext(out RecordSlice record))
                {
                    if (records.Count == countMax || sizeBytes > PageBytesMax)
                    {
                        return PageUntil(record.Offset);
                    }
                    if (record.Offset >= from)
                    {
                        records.Add(record.Offset.Value, record.TimestampMs, record.Key, record.Value, HeadersOf(record));
                        sizeBytes += record.SizeBytes;
                    }
                }
                if (cursor.Problem != BatchProblem.None)
                {
                    throw new StreamCoordException(
                        ErrorCode.CorruptMessage,
                        $"The batch of {partition} at offset {header.BaseOffset} cannot be read: {cursor.Problem}. "
                            + $"Consume from offset {header.NextOffset} to skip it."
                    );
                }
            }
            next = Offset.Max(next, header.NextOffset);
        }
        return PageUntil(next);

        RecordPage PageUntil(Offset end) =>
            new(records.Build(), end.Value, reply.LogStartOffset.Value, Offset.Max(end, reply.LastStableOffset).Value)
            {
                History = (reply.TopicId, reply.LeaderEpoch.GetValueOrDefault().Value / UncleanEpochs.Step),
            };
    }

    private static TopicHeader[] HeadersOf(in RecordSlice record)
    {
        if (record.HeaderCount == 0)
        {
            return [];
        }
        List<TopicHeader> headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            headers.Add(new(header.Name, header.Value.ToArray()));
        }
        return [.. headers];
    }
}
