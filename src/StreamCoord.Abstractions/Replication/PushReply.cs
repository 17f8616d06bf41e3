namespace StreamCoord.Replication;

/// <summary>A replica's response to a <see cref="Push"/>. Immutable.</summary>
/// <param name="Outcome">The result.</param>
/// <param name="Replica">The responding replica.</param>
/// <param name="Epoch">The newest epoch known to the replica. Equals the leader's unless the leader is fenced.</param>
/// <param name="Number">The push's number.</param>
/// <param name="SentAtMs">The push's send time.</param>
/// <param name="AcknowledgedOffset">
/// The replica has all records below this offset, flushed if the topic requires it; <see cref="Offset.None"/> unless accepted.
/// </param>
/// <param name="EndOffset">The replica's log end offset.</param>
/// <param name="ResumeAt">The offset from which the leader should resume; <see cref="Offset.None"/> unless diverged.</param>
/// <param name="ResumeEpoch">The epoch of the replica's record before <paramref name="ResumeAt"/>.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.PushReply")]
public sealed record PushReply(
    [property: Id(0)] PushOutcome Outcome,
    [property: Id(1)] ReplicaId Replica,
    [property: Id(2)] LeaderEpoch Epoch,
    [property: Id(3)] long Number,
    [property: Id(4)] long SentAtMs,
    [property: Id(5)] Offset AcknowledgedOffset,
    [property: Id(6)] Offset EndOffset,
    [property: Id(7)] Offset ResumeAt,
    [property: Id(8)] LeaderEpoch ResumeEpoch
)
{
    /// <summary>The shared lease that the replica has joined, or null.</summary>
    [Id(9)]
    public Guid? Grant { get; init; }

    /// <summary>True if the replica refuses the push because the leader lacks committed records that the replica has.</summary>
    [Id(10)]
    public bool IsContesting { get; init; }

    /// <summary>Lets the leader open a connection for its pushes. Null if the silo accepts none, or the reply came over one.</summary>
    [Id(11)]
    public Guid? LinkKey { get; init; }
}
