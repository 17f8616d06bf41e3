namespace StreamCoord.Replication;

/// <summary>The end of another replica's log, for a <see cref="LogComparison"/> or a <see cref="Succession"/>. Immutable.</summary>
/// <param name="Replica">The replica.</param>
/// <param name="LastEpoch">The leader epoch of its last record; unknown if it has none.</param>
/// <param name="EndOffset">Its log end offset.</param>
/// <param name="CommittedOffset">It knows that its records below this offset are committed.</param>
public sealed record LogEnd(ReplicaId Replica, LeaderEpoch LastEpoch, Offset EndOffset, Offset CommittedOffset)
{
    /// <inheritdoc cref="FollowerReplica.IsVerified"/>
    public bool IsVerified { get; init; }

    /// <summary>True if the replica would make a poor leader, because its disk is failing or its log is corrupt.</summary>
    public bool IsImpaired { get; init; }
}
