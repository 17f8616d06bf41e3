using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>One partition of a fetch. Immutable.</summary>
/// <param name="Topic">The topic name; null for an unknown topic id.</param>
/// <param name="TopicId">The topic id if the request uses ids; otherwise zero.</param>
/// <param name="Wanted">The partition's entry in the request.</param>
internal sealed record FetchTarget(string? Topic, Guid TopicId, FetchRequest.FetchPartition Wanted)
{
    /// <summary>The partition.</summary>
    public TopicPartition Partition => new(Topic ?? "", Wanted.Partition);

    /// <summary>The size limit that the client has set for the partition.</summary>
    public int BytesMax => Math.Max(Wanted.PartitionMaxBytes, 0);
}
