namespace StreamCoord.Replication;

/// <summary>The result of a <see cref="LogComparison"/> for a replica that may lack committed records. Immutable.</summary>
/// <param name="Better">The replica that should lead instead.</param>
/// <param name="Change">Takes this replica out of the in-sync set, so that another takes over.</param>
public sealed record Withdrawal(LogEnd Better, InSyncChange Change);
