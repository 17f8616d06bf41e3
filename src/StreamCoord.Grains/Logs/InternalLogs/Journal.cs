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
    private const int BatchBytesMax = 16 * 1024 * 1024;

    // Retention deletes whole segments, so a partition exceeds its limits by up to one.
    private const int Segments = 4;

    private IPartitionGrain Leader => grains.GetGrain<IPartitionGrain>(partition.ToString());

    private InternalLog Log =>
        field ??= new(Leader, (_, message, cause) => new IOException($"{partition} is unavailable: {message}", cause))
        {
            Rules = new() { SkipsDamage = true },
        };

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

    /// <summary>Appends one batch, and completes when it is committed. A failed call may still have appended it.</summary>
    public async Task AppendAsync(long timestampMs, IEnumerable<byte[]> values)
    {
        using var builder = new RecordBatchBuilder();
        foreach (byte[] value in values)
        {
            builder.Append(timestampMs, NullableBytes.Null, value);
        }

        using RecordData batch = builder.Build();
        AppendReply reply = await Log.AppendAsync(batch.Bytes, (await DescribeAsync()).LeaderEpoch);
        Log.Check(reply.Error, reply.Message);
    }

    /// <summary>Visits the retained values from an offset to the end, oldest first, and returns the offset to continue from.</summary>
    public async Task<Offset> ReadAsync(Offset from, Action<ReadOnlySpan<byte>> visit)
    {
        PartitionDescription log = await DescribeAsync();
        Offset next = from < log.LogStartOffset || from > log.LogEndOffset ? log.LogStartOffset : from;
        if (next < log.HighWatermark)
        {
            await foreach (LogChunk chunk in Log.ReadAsync(next))
            {
                Log.Visit(chunk, (in _, in record) => visit(record.Value.Span));
                next = chunk.Next;
            }
        }

        return next;
    }

    /// <summary>Returns the offset of the first value that was appended at or after a time, or null if there is none.</summary>
    public async Task<Offset?> FindAsync(long timestampMs)
    {
        OffsetReply reply = await Log.CallAsync(Leader.FindOffset(timestampMs));
        Log.Check(reply.Error, reply.Message);
        return reply.Offset == Offset.None ? null : reply.Offset;
    }

    /// <summary>Returns the partition's offsets and leader epoch.</summary>
    public async Task<PartitionDescription> DescribeAsync()
    {
        PartitionDescription log = await Log.CallAsync(Leader.Describe());
        Log.Check(log.Error, log.Message);
        return log;
    }
}
