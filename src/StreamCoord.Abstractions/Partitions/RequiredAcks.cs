namespace StreamCoord.Partitions;

/// <summary>The acknowledgements that an append waits for. The numbers are Kafka's <c>acks</c>.</summary>
public enum RequiredAcks : short
{
    /// <summary>
    /// Kafka's <c>acks=all</c>: written on the replicas that the topic's commit rule needs, and flushed if its flush policy requires it.
    /// </summary>
    All = -1,

    /// <summary>No acknowledgement. The reply only confirms that the batch was accepted for writing.</summary>
    None = 0,

    /// <summary>Written by the leader, not necessarily flushed.</summary>
    Leader = 1,
}
