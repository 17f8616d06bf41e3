namespace StreamCoord.Groups.Streams;

/// <summary>A streams group's settings, from its own configuration or the server's defaults.</summary>
/// <param name="SessionTimeoutMs">The time allowed between heartbeats.</param>
/// <param name="HeartbeatIntervalMs">How often members should send heartbeats.</param>
/// <param name="InitialDelayMs">How long an empty group waits for more members before it assigns tasks.</param>
/// <param name="Standbys">How many standbys each task with state should have.</param>
internal readonly record struct StreamsGroupSettings(int SessionTimeoutMs, int HeartbeatIntervalMs, int InitialDelayMs, int Standbys);
