using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The topic settings that an import needs.</summary>
/// <param name="Topic">The topic's name.</param>
/// <param name="PartitionCount">How many partitions it has.</param>
/// <param name="BatchBytesMax">The topic's <c>max.message.bytes</c>.</param>
/// <param name="LineBytesMax">The maximum line length, checked before parsing.</param>
/// <param name="IsCompacted">Whether every record needs a key.</param>
internal sealed record ImportTarget(string Topic, int PartitionCount, int BatchBytesMax, long LineBytesMax, bool IsCompacted)
{
    private const int BatchBytesWanted = 512 * 1024;

    /// <summary>The target batch size: large enough to write efficiently, small enough that pipelining starts early.</summary>
    public int BatchBytesTarget => Math.Min(BatchBytesWanted, BatchBytesMax);

    public (PartEncoder? Key, PartEncoder? Value) Encoders { get; init; }

    /// <summary>The partition of all records, or null.</summary>
    public int? Partition { get; init; }

    /// <summary>The age of a timestamp at which retention deletes its record; negative if timestamps never do that.</summary>
    public long RetentionMs { get; init; } = -1;

    public static ImportTarget Of(TopicDescription topic, HttpGatewayOptions options)
    {
        int batchBytesMax = (int)TopicConfigs.Number(topic.Configs, TopicConfigs.MaxMessageBytes);
        bool isCompacted = TopicConfigs.Value(topic.Configs, TopicConfigs.CleanupPolicy).Contains("compact", StringComparison.Ordinal);
        bool expires =
            TopicConfigs.Value(topic.Configs, TopicConfigs.CleanupPolicy).Contains("delete", StringComparison.Ordinal)
            && TopicConfigs.Value(topic.Configs, TopicConfigs.MessageTimestampType) == "CreateTime";
        return new ImportTarget(
            topic.Name,
            topic.Partitions.Count,
            batchBytesMax,
            Math.Min(batchBytesMax, options.RequestBodyBytesMax),
            isCompacted
        )
        {
            RetentionMs = expires ? TopicConfigs.Number(topic.Configs, TopicConfigs.RetentionMs) : -1,
        };
    }

    /// <summary>An exported line has a record's bytes escaped, at up to six characters each, and again in a readable form.</summary>
    public ImportTarget ForJson(HttpGatewayOptions options) =>
        this with
        {
            LineBytesMax = Math.Min(8L * BatchBytesMax, options.RequestBodyBytesMax),
        };

    /// <summary>Returns the refusal of a record that retention could delete at once, or null. A negative timestamp means none.</summary>
    public GatewayError? FindExpiry(long timestampMs, long nowMs) =>
        RetentionMs >= 0 && timestampMs >= 0 && nowMs - timestampMs > RetentionMs ? ImportErrors.Expired(timestampMs, this) : null;

    /// <summary>
    /// Returns the partition of a record from another topic. With the same partition count it stays, so that it is where its producers'
    /// partitioner puts it. Otherwise its key decides.
    /// </summary>
    public int Place(int sourcePartition, int? sourceCount, NullableBytes key) =>
        sourceCount == PartitionCount || key.IsNull ? sourcePartition % PartitionCount : Partitioner.ForKey(key.Span, PartitionCount);

    /// <summary>True when a record of this size fits a batch of its own.</summary>
    public bool Fits(long recordBytes) => BatchLayout.HeaderSizeBytes + recordBytes <= BatchBytesMax;
}
