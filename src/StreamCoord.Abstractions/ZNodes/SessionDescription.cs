namespace StreamCoord.ZNodes;

/// <summary>Describes a live session for monitoring. Immutable.</summary>
/// <param name="Session">The session.</param>
/// <param name="ExpiresAt">When the session expires unless it sends a heartbeat.</param>
/// <param name="EphemeralPaths">The session's ephemeral znodes.</param>
internal sealed record SessionDescription(SessionId Session, DateTimeOffset ExpiresAt, IReadOnlyList<string> EphemeralPaths);
