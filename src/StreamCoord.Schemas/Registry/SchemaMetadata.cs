namespace StreamCoord.Schemas.Registry;

/// <summary>A data contract's tags by path, its properties, and the names of its sensitive properties.</summary>
internal sealed record SchemaMetadata(
    IReadOnlyDictionary<string, string[]>? Tags = null,
    IReadOnlyDictionary<string, string>? Properties = null,
    string[]? Sensitive = null
)
{
    public const string VersionProperty = "confluent:version";

    /// <summary>Combines layers, of which later ones win. The result is sorted and has no nulls or empty parts.</summary>
    public static SchemaMetadata? Merge(params SchemaMetadata?[] layers) =>
        layers.All(layer => layer is null)
            ? null
            : new SchemaMetadata(
                Merge(layers.Select(layer => layer?.Tags), tags => Sort(tags) ?? []),
                Merge(layers.Select(layer => layer?.Properties), value => value),
                Sort(layers.SelectMany(layer => layer?.Sensitive ?? []))
            );

    public static SchemaMetadata OfVersion(int version) =>
        new(Properties: new Dictionary<string, string> { [VersionProperty] = $"{version}" });

    public string? Find(string property) => Properties?.GetValueOrDefault(property);

    public SchemaMetadata? WithoutVersion() =>
        Find(VersionProperty) is null ? this
        : Merge(this with { Properties = Properties!.Where(pair => pair.Key != VersionProperty).ToDictionary() })
            is not
                (null, null, null)
                and var rest
            ? rest
        : null;

    private static string[]? Sort(IEnumerable<string?> names) =>
        names.OfType<string>().Distinct().Order(StringComparer.Ordinal).ToArray() is [_, ..] sorted ? sorted : null;

    private static SortedDictionary<string, T>? Merge<T>(IEnumerable<IReadOnlyDictionary<string, T>?> layers, Func<T, T> clean)
    {
        SortedDictionary<string, T> merged = new(StringComparer.Ordinal);
        foreach ((string key, T value) in layers.SelectMany(layer => layer?.Where(pair => pair.Value is not null) ?? []))
        {
            merged[key] = clean(value);
        }
        return merged.Count > 0 ? merged : null;
    }
}
