using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The offsets of a partition that are left to read. <see cref="RangeReader"/> advances it. Not thread-safe.</summary>
internal sealed class OffsetRange(TopicPartition partition, Offset from, Offset to)
{
    public TopicPartition Partition => partition;

    public Offset From { get; set; } = from;

    /// <summary>The offset after the last one.</summary>
    public Offset To => to;

    public long Count => Math.Max(0, To - From);

    /// <summary>The timestamp of the first record that was read.</summary>
    public long? FirstTimestampMs { get; set; }

    /// <summary>The <see cref="Api.Models.RecordPreview.Transaction"/> of the record that is being visited.</summary>
    public string? Transaction { get; set; }

    public IsolationLevel Isolation { get; init; }

    /// <summary>Another range of the same partition, at the same isolation level.</summary>
    public OffsetRange Between(Offset start, Offset end) => new(partition, start, end) { Isolation = Isolation };

    /// <summary>Why the offsets could not be determined, or null.</summary>
    public GatewayError? Failure { get; init; }
}
