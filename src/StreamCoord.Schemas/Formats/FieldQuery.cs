using System.Text.Json;

namespace StreamCoord.Schemas.Formats;

/// <summary>A path into a value, and what a search compares the field with, if anything.</summary>
internal sealed record FieldQuery(IReadOnlyList<PathStep> Steps, JsonElement? Literal = null);

/// <summary>Selects a member by name, an array element by index, or, with neither, every element.</summary>
internal readonly record struct PathStep(string? Name, int? Index = null);
