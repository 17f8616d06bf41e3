using System.Globalization;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Grains.InternalLogs;

/// <summary>
/// One partition of a topic in <see cref="JournalTopics"/>, which every silo can append to and read. Thread-safe. Calls throw
/// <see cref="IOException"/> while the partition is unavailable.
/// </summary>
internal sealed class Journal(IGrainFactory grains, TopicPartition partition)
{
    private const int ReadBytesMax = 1024 * 1024;
    private const int BatchBytesMax = 16 * 1024 * 1024;

    // Retention deletes whole segments, so a partition exceeds its limits by up to one.
    private const int Segments = 4;

    private IPartitionGrain Log => grains.GetGrain<IPartitionGrain>(partition.ToString());

    /// <summary>Defines a topic, to be registered as a singleton. The limits apply to each partition.</summary>
    public static InternalTopicDefinition Define(string name, TopicId id, int partitionCount, TimeSpan retention, long retentionBytes) =>
        new(
            name,
            id,
            partitionCount,
            new Dictionary<string, long>
            {
                [TopicConfigs.RetentionMs] = (long)retention.TotalMilliseconds,
                [TopicConfigs.RetentionBytes] = retentionBytes,
                [TopicConfigs.SegmentMs] = (long)retention.TotalMilliseconds / Segments,
                [TopicConfigs.SegmentBytes] = retentionBytes / Segments,
                [TopicConfigs.MaxMessageBytes] = Math.Min(BatchBytesMax, retentionBytes / Segments),
            }.ToDictionary(config => config.Key, config => config.Value.ToString(CultureInfo.InvariantCulture))
        );

    /// <summary>Appends one batch, and completes when all in-sync replicas have it. A failed call may still have appended it.</summary>
    public async Task AppendAsync(long timestampMs, IEnumerable<byte[]> values)
    {
        using var builder = new RecordBatchBuilder();
        foreach (byte[] value in values)
        {
            builder.Append(timestampMs, NullableBytes.Null, value);
        }

        // Not pooled, because the log may still use the batch after a call has timed out.
        using RecordData built = builder.Build();
        using var batch = new RecordData(built.Bytes.ToArray());
        LeaderEpoch epoch = (await DescribeAsync()).LeaderEpoch;
        AppendReply reply = await CallAsync(Log.Append(new AppendRequest(batch, RequiredAcks.All, epoch)));
        Check(reply.Error, reply.Message);
    }

    /// <summary>Visits the retained values from an offset to the end, oldest first, and returns the offset to continue from.</summary>
    public async Task<Offset> ReadAsync(Offset from, Action<ReadOnlySpan<byte>> visit)
    {
        PartitionDescription log = await DescribeAsync();
        Offset next = from < log.LogStartOffset || from > log.LogEndOffset ? log.LogStartOffset : from;
        while (next < log.HighWatermark)
        {
            FetchReply reply = await CallAsync(Log.Fetch(new FetchRequest(next, ReadBytesMax, 0)));
            using RecordData data = reply.Data;
            if (reply.SkipTo > next)
            {
                next = reply.SkipTo;
                continue;
            }

            Check(reply.Error, reply.Message);
            if (data.Bytes.IsEmpty)
            {
                break;
            }

            next = Visit(data.Bytes.Span, next, visit);
        }

        return next;
    }

    /// <summary>Returns the offset of the first value that was appended at or after a time, or null if there is none.</summary>
    public async Task<Offset?> FindAsync(long timestampMs)
    {
        OffsetReply reply = await CallAsync(Log.FindOffset(timestampMs));
        Check(reply.Error, reply.Message);
        return reply.Offset == Offset.None ? null : reply.Offset;
    }

    /// <summary>Returns the partition's offsets and leader epoch.</summary>
    public async Task<PartitionDescription> DescribeAsync()
    {
        PartitionDescription log = await CallAsync(Log.Describe());
        Check(log.Error, log.Message);
        return log;
    }

    private static Offset Visit(ReadOnlySpan<byte> bytes, Offset next, Action<ReadOnlySpan<byte>> visit)
    {
        var batches = new BatchSequence(bytes);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch);
            while (!header.IsControl && records.MoveNext(out RecordView record))
            {
                if (record.Offset >= next)
                {
                    visit(record.Value.Span);
                }
            }

            next = header.NextOffset;
        }

        return next;
    }

    private async Task<T> CallAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            throw new IOException($"{partition} is unavailable: {failure.Message}", failure);
        }
    }

    private void Check(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw new IOException($"{partition} is unavailable: {message}");
        }
    }
}
