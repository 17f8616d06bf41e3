namespace StreamCoord.Brokers;

/// <summary>Moves all replicas off a broker before it is decommissioned. Thread-safe.</summary>
internal interface IBrokerDrain
{
    /// <summary>
    /// Starts reassigning the broker's replicas to live brokers with few replicas; reassignments in progress continue. Completes when the
    /// reassignments are durably recorded; call again to check progress. A live broker keeps its znode tree replica; drain it again after
    /// shutdown to remove that.
    /// </summary>
    Task<DrainReply> DrainAsync(NodeId broker);

    /// <summary>Like <see cref="DrainAsync"/>, but a partition that already uses all live brokers loses its replica on this one.</summary>
    Task<DrainReply> ShrinkAsync(NodeId broker) => DrainAsync(broker);
}

/// <summary>The progress of draining a broker. Immutable.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.None"/>; <see cref="ErrorCode.InvalidReplicationFactor"/> if too few brokers remain, in which case nothing moves;
/// <see cref="ErrorCode.KafkaStorageError"/> if the leadership table cannot be read or written.
/// </param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="PartitionsLeft">The number of partitions still to move off the broker.</param>
internal sealed record DrainReply(ErrorCode Error, string? Message, int PartitionsLeft);
