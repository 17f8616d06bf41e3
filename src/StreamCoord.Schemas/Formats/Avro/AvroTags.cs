using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Reads and edits inline tags. A path is a record's name, with or without its namespace, and optionally a field's.</summary>
internal static class AvroTags
{
    private const string Key = "confluent:tags";

    public static SchemaTags[] Find(AvroType[] records) =>
        [
            .. Entities(records, isQualified: true)
                .Select(entry => new SchemaTags(entry.Entity, Read(entry.Node)))
                .Where(found => found.Tags.Count > 0),
        ];

    /// <summary>Changes the records in place.</summary>
    public static void Edit(AvroType[] records, IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove)
    {
        var qualified = Entities(records, isQualified: true).ToLookup(entry => entry.Entity, entry => entry.Node);
        var simple = Entities(records, isQualified: false).ToLookup(entry => entry.Entity, entry => entry.Node);
        Apply(add, Enumerable.Union);
        Apply(remove, Enumerable.Except);

        void Apply(IReadOnlyList<SchemaTags> edits, Func<IEnumerable<string>, IEnumerable<string>, IEnumerable<string>> combine)
        {
            foreach (var target in edits.GroupBy(edit => Locate(edit.SchemaEntity)))
            {
                Write(target.Key, [.. combine(Read(target.Key), target.SelectMany(edit => edit.Tags))]);
            }
        }

        AvroNode Locate(SchemaEntity entity)
        {
            SchemaEntity key = entity with { EntityPath = entity.EntityPath.TrimStart('.') };
            return (qualified.Contains(key) ? qualified : simple)[key].ToArray() is [var node]
                ? node
                : throw new SchemaException(
                    $"'{entity.EntityPath}' does not name one {entity.EntityType} of the schema. Use its full name."
                );
        }
    }

    private static IEnumerable<(SchemaEntity Entity, AvroNode Node)> Entities(AvroType[] records, bool isQualified)
    {
        foreach (AvroType type in records)
        {
            string name = isQualified ? type.Name : AvroNames.Simple(type.Name);
            yield return (new SchemaEntity(name, "sr_record"), type);
            foreach (AvroField field in type.Fields)
            {
                yield return (new SchemaEntity($"{name}.{field.Name}", "sr_field"), field);
            }
        }
    }

    private static string[] Read(AvroNode node) =>
        node.Properties is { } properties && properties.TryGetValue(Key, out JsonElement tags) && tags.ValueKind == JsonValueKind.Array
            ? [.. tags.EnumerateArray().Where(tag => tag.ValueKind == JsonValueKind.String).Select(tag => tag.GetString()!)]
            : [];

    private static void Write(AvroNode node, string[] tags)
    {
        node.Properties ??= [];
        if (tags.Length == 0)
        {
            node.Properties.Remove(Key);
        }
        else
        {
            node.Properties[Key] = JsonSerializer.SerializeToElement(tags);
        }
    }
}
