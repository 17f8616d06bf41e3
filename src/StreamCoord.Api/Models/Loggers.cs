namespace StreamCoord.Api.Models;

/// <summary>A logger or a namespace of loggers, with the lowest level that it writes.</summary>
/// <param name="IsChanged">Whether the level was set for this name while the silo runs.</param>
public sealed record LoggerSummary(string Name, string Level, bool IsChanged);

/// <summary>New levels by logger. Null restores the configured level.</summary>
public sealed record LoggerChanges(IReadOnlyDictionary<string, string?>? Levels);
