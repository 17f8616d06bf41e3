using StreamCoord.Configuration;

namespace StreamCoord.Schemas.Registry;

/// <summary>The schema registry's options. Use the same values on all silos.</summary>
internal sealed class SchemaOptions
{
    /// <summary>The registry's compacted topic (<c>kafkastore.topic</c>). The first write creates it.</summary>
    [Option("Schemas:Topic", Accepts = "a topic name")]
    public string Topic { get; init; } = "_schemas";

    /// <summary><c>Schemas:Compatibility</c>: the level for subjects without a configured one.</summary>
    public string Compatibility { get; init; } = "BACKWARD";

    /// <summary>The size limit for a new schema, including the schemas that it refers to.</summary>
    [Option("Schemas:SchemaBytesMax", min: 1, max: 8 * Sizes.MiB)]
    public int SchemaBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// The most values and declarations in a new schema, including the schemas that it refers to. The default admits ordinary schemas of 2
    /// MiB.
    /// </summary>
    [Option("Schemas:ElementsMax", min: 1, max: 10_000_000)]
    public int ElementsMax { get; init; } = 250_000;

    /// <summary>The most versions that a subject can have, including soft-deleted ones.</summary>
    [Option("Schemas:VersionsMax", min: 1, max: 100_000)]
    public int VersionsMax { get; init; } = 20_000;

    /// <summary>The most schemas that one schema can refer to, directly or indirectly.</summary>
    [Option("Schemas:ReferencesMax", min: 0, max: 100_000)]
    public int ReferencesMax { get; init; } = 1_000;

    /// <summary>The nesting limit for schemas, chains of references and decoded records.</summary>
    [Option("Schemas:DepthMax", min: 1, max: 1_000)]
    public int DepthMax { get; init; } = 128;
}
