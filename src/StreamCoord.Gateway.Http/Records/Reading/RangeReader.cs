using StreamCoord.Api.Models;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Receives a record, which is valid until the task completes. Returns false to stop after it.</summary>
internal delegate ValueTask<bool> RecordVisitor(RecordSlice record);

/// <summary>Reads the records of an offset range within the memory budget, skipping markers and deleted records. Thread-safe.</summary>
internal sealed class RangeReader(PartitionReads reads, RequestMemory memory)
{
    // A short range needs only a small fetch, and the largest is 1 MiB.
    private const int FetchBytesPerOffset = 1_024;
    public const int FetchOffsetsMax = 1_024;

    /// <summary>Long enough for the transactions of a running stream processor to end.</summary>
    private const int TransactionWaitMs = 3_000;

    private readonly MeteredReads _records = new(reads, memory);

    /// <summary>The range from the first record at or after a time, or from the log start offset, to the high watermark.</summary>
    public async Task<OffsetRange> FindRangeAsync(TopicPartition partition, long? fromMs, CancellationToken stop)
    {
        (Offset from, Offset end) = await reads.FindRangeAsync(partition, fromMs ?? OffsetTimestamps.Earliest, stop);
        return new OffsetRange(partition, from, end);
    }

    /// <summary>Returns the part of a range that is readable at an isolation level: if committed, up to an open transaction.</summary>
    public async Task<OffsetRange> NarrowAsync(OffsetRange range, IsolationLevel isolation, bool waits, CancellationToken stop)
    {
        Offset end =
            isolation == IsolationLevel.ReadCommitted && range.Count > 0
                ? await reads.RequireEndAsync(range.Partition, isolation, stop)
                : range.To;
        if (waits && end < range.To)
        {
            FetchRequest wait = new(range.To + -1, 1, TransactionWaitMs, isolation) { BatchBytesMax = 1 };
            FetchReply reply = await reads.FetchAsync(range.Partition, wait, stop);
            reply.Data.Dispose();
            end = Offset.Max(end, reply.LastStableOffset);
        }
        return new OffsetRange(range.Partition, range.From, Offset.Max(range.From, Offset.Min(end, range.To))) { Isolation = isolation };
    }

    /// <summary>The offset of the first record at, or else after, a time.</summary>
    public async Task<Offset> FindTimeAsync(OffsetRange log, long timestampMs, bool isAfter, CancellationToken stop) =>
        isAfter && timestampMs == long.MaxValue
            ? log.To
            : (await FindRangeAsync(log.Partition, isAfter ? timestampMs + 1 : timestampMs, stop)).From;

    /// <summary>Reads the first records of a range.</summary>
    public async Task<List<RecordPreview>> PreviewAsync(
        OffsetRange range,
        int countMax,
        int bytesMax,
        RecordDecoder decoder,
        CancellationToken stop
    )
    {
        List<RecordPreview> records = [];
        while (range.Count > 0 && records.Count < countMax)
        {
            await ReadAsync(range, AddAsync, stop, countMax);
        }
        return records;

        async ValueTask<bool> AddAsync(RecordSlice record)
        {
            await decoder.PrepareAsync(range.Partition.Topic, record);
            records.Add(Previews.Of(range.Partition, record, bytesMax, decoder, range.Transaction));
            return records.Count < countMax;
        }
    }

    /// <summary>
    /// Visits the records of one fetch and returns the bytes read, after decompression. At damaged records, throws and advances the range
    /// past them.
    /// </summary>
    public async Task<long> ReadAsync(OffsetRange range, RecordVisitor visit, CancellationToken stop, int expectedCount = FetchOffsetsMax)
    {
        int maxBytes = (int)Math.Min(range.Count, expectedCount) * FetchBytesPerOffset;

        // Leaves the socket thread, which serves other connections too.
        using MeteredFetch fetch = await _records
            .FetchAsync(range.Partition, new(range.From, maxBytes, 0, range.Isolation), stop)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        FetchReply reply = fetch.Reply;
        if (
            reply is { Error: ErrorCode.None, Data.Bytes.IsEmpty: true }
            && range.Isolation == IsolationLevel.ReadCommitted
            && reply.LastStableOffset < range.To
        )
        {
            throw new RequestException(
                GatewayErrors.Unavailable(
                    $"A transaction is open at offset {reply.LastStableOffset} of {range.Partition}. "
                        + $"When it has ended, continue from offset {range.From}."
                )
            );
        }
        if (reply.Error == ErrorCode.OffsetOutOfRange || (reply.Error == ErrorCode.None && reply.Data.Bytes.IsEmpty))
        {
            range.From = range.From < reply.LogStartOffset ? reply.LogStartOffset : range.To;
            return 0;
        }
        if (reply.Error != ErrorCode.None)
        {
            range.From = Offset.Max(range.From, reply.SkipTo);
            throw new RequestException(GatewayErrors.Of(reply.Error, $"{range.Partition}: {reply.Message}"));
        }
        long visitedBytes = 0;
        RecordVisitor counting = record =>
        {
            visitedBytes += record.SizeBytes;
            return visit(record);
        };
        var outcomes = new TransactionOutcomes(reply, range.Isolation);
        ReadOnlyMemory<byte> rest = reply.Data.Bytes;
        while (range.Count > 0 && BatchHeader.TryRead(rest.Span, out BatchHeader header))
        {
            ReadOnlyMemory<byte> batch = rest[..header.SizeBytes];
            bool isShown = outcomes.Shows(header, batch.Span);
            range.Transaction = outcomes.Mark();
            if (isShown && !await VisitAsync(range, batch, counting))
            {
                break;
            }
            range.From = Offset.Max(range.From, header.NextOffset);
            rest = rest[header.SizeBytes..];
        }
        return Math.Max(reply.Data.Bytes.Length, visitedBytes);
    }

    private static async ValueTask<bool> VisitAsync(OffsetRange range, ReadOnlyMemory<byte> bytes, RecordVisitor visit)
    {
        using var batch = new RecordCursor(bytes);
        while (batch.MoveNext(out RecordSlice record) && record.Offset < range.To)
        {
            if (record.Offset >= range.From)
            {
                range.From = record.Offset + 1;
                range.FirstTimestampMs ??= record.TimestampMs;
                if (!await visit(record))
                {
                    return false;
                }
            }
        }
        if (batch.Problem != BatchProblem.None)
        {
            range.From = batch.Header.NextOffset;
            throw new RequestException(
                GatewayErrors.Of(
                    ErrorCode.CorruptMessage,
                    $"The batch at offset {batch.Header.BaseOffset} of {range.Partition} cannot be read: {batch.Problem.Describe()}"
                )
            );
        }
        return true;
    }
}
