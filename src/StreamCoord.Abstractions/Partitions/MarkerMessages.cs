namespace StreamCoord.Partitions;

/// <summary>A commit or abort marker, which ends a producer's transaction in one partition.</summary>
/// <param name="ProducerId">The producer.</param>
/// <param name="ProducerEpoch">The producer epoch. Older epochs are fenced.</param>
/// <param name="IsCommit">True to commit, false to abort.</param>
/// <param name="CoordinatorEpoch">The coordinator epoch.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ProducerMarker")]
public readonly record struct ProducerMarker(
    [property: Id(0)] long ProducerId,
    [property: Id(1)] short ProducerEpoch,
    [property: Id(2)] bool IsCommit,
    [property: Id(3)] int CoordinatorEpoch
)
{
    /// <summary>
    /// The last epoch in which the producer has aborted a transaction; null if there is none, or it is unknown. A partition that has lost
    /// markers does not commit records from that epoch or an earlier one.
    /// </summary>
    [Id(4)]
    public short? AbortedEpoch { get; init; }
}

/// <summary>The result of writing a marker, which is durable on success.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.MarkerReply")]
public sealed record MarkerReply([property: Id(0)] ErrorCode Error, [property: Id(1)] string? Message)
{
    /// <summary>True if the marker was sent to the partition's leader without a response, so that it can arrive after a retry.</summary>
    [Id(2)]
    public bool MayArriveLate { get; init; }
}
