namespace StreamCoord.ZNodes;

/// <summary>The time at which a session expires unless it sends a heartbeat. Immutable.</summary>
/// <param name="Session">The session.</param>
/// <param name="ExpiresAt">The expiry time on the sequencer's clock, which excludes time that the sequencer was paused.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.SessionExpiry")]
internal sealed record SessionExpiry([property: Id(0)] SessionId Session, [property: Id(1)] DateTimeOffset ExpiresAt);
