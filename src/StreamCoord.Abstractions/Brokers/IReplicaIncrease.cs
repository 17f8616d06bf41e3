namespace StreamCoord.Brokers;

/// <summary>Raises the replication factor of all topics, for example after a standalone silo has become a cluster.</summary>
internal interface IReplicaIncrease
{
    /// <summary>Starts adding replicas to the partitions that have fewer. Call again to check progress.</summary>
    Task<ReplicaIncreaseReply> RaiseToAsync(short factor);
}

/// <summary>The progress of raising the replication factor.</summary>
/// <param name="Error">Why the request was refused, if it was.</param>
/// <param name="Message">The details of the error.</param>
/// <param name="PartitionsLeft">The partitions that lack replicas or are being reassigned.</param>
internal sealed record ReplicaIncreaseReply(ErrorCode Error, string? Message, int PartitionsLeft);
