namespace StreamCoord.Schemas.Formats;

/// <summary>The input of a parser.</summary>
/// <param name="Text">The schema.</param>
/// <param name="References">The referenced schemas, transitively. Each name occurs once, after those that it refers to.</param>
/// <param name="IsStrict">Whether to check names and defaults, as for a new schema. Stored schemas may predate those checks.</param>
/// <param name="DepthMax">The nesting limit for schemas and data, from 1 to 1,000.</param>
public sealed record SchemaSource(
    string Text,
    IReadOnlyList<(string Name, string Text)> References,
    bool IsStrict = true,
    int DepthMax = 128
)
{
    /// <summary>True for a file as its author compiles it. Registries print fields first, so their order means nothing.</summary>
    internal bool IsAsWritten { get; init; }
}
