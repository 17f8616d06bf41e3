using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Registry;

/// <summary>The body of a registration, lookup or compatibility check.</summary>
internal sealed record SchemaRequest(
    string? Schema = null,
    string? SchemaType = null,
    SchemaReference[]? References = null,
    SchemaMetadata? Metadata = null,
    RuleSet? RuleSet = null,
    int? Id = null,
    int? Version = null,
    SchemaTags[]? SchemaTagsToAdd = null,
    SchemaTags[]? SchemaTagsToRemove = null,
    bool? PropagateSchemaTags = null
);

/// <summary>The body of a request that registers a version again with other tags and rules.</summary>
internal sealed record TagRequest(
    int? NewVersion,
    SchemaTags[]? TagsToAdd,
    SchemaTags[]? TagsToRemove,
    SchemaMetadata? Metadata,
    RuleSet? RuleSet,
    RuleSet? RulesToMerge,
    string[]? RulesToRemove
)
{
    public SchemaRequest ApplyTo(SchemaVersion version) =>
        new(
            version.Schema,
            version.Type.Name(),
            version.References,
            Metadata ?? version.Metadata?.WithoutVersion(),
            RuleSet ?? RuleSet.Merge(version.RuleSet, RulesToMerge)?.Without(RulesToRemove ?? []),
            null,
            NewVersion ?? RegistryQueries.Latest,
            TagsToAdd,
            TagsToRemove
        );
}

/// <summary>The names of the schema types in requests and records.</summary>
internal static class SchemaTypes
{
    public static IReadOnlyList<string> Names { get; } = ["AVRO", "JSON", "PROTOBUF"];

    public static string Name(this SchemaType type) => Names[(int)type];

    public static SchemaType Parse(string? name) =>
        name switch
        {
            null or "" or "AVRO" => SchemaType.Avro,
            "JSON" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            _ => throw RegistryException.InvalidSchema($"the schemaType '{name}' is not one of {string.Join(", ", Names)}."),
        };
}
