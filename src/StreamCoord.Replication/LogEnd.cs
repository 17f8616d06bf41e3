namespace StreamCoord.Replication;

/// <summary>The end of another replica's log, for a <see cref="LogComparison"/>. Immutable.</summary>
/// <param name="Replica">The replica.</param>
/// <param name="LastEpoch">The leader epoch of its last record; unknown if it has none.</param>
/// <param name="EndOffset">Its log end offset.</param>
/// <param name="CommittedOffset">It knows that its records below this offset are committed.</param>
public sealed record LogEnd(ReplicaId Replica, LeaderEpoch LastEpoch, Offset EndOffset, Offset CommittedOffset);
