using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Finds and edits inline tags. A path names each kind of schema on the way: <c>object.lines.array.object.price</c>.</summary>
internal sealed class JsonSchemaTags
{
    private const string Keyword = "confluent:tags";

    private readonly OrderedDictionary<SchemaEntity, JsonObject> _entities = [];
    private readonly JsonNode _root;
    private readonly WorkBudget _budget;
    private readonly int _depthMax;

    public JsonSchemaTags(string canonical, int depthMax)
    {
        _depthMax = depthMax;
        _budget = new WorkBudget("Finding the tags", canonical.Length, depthMax);
        _root = JsonNode.Parse(canonical, new JsonNodeOptions(), new JsonDocumentOptions { MaxDepth = depthMax })!;
        Visit(_root, "");
    }

    public List<SchemaTags> Find() =>
        [.. _entities.Select(entry => new SchemaTags(entry.Key, TagsOf(entry.Value))).Where(entry => entry.Tags.Count > 0)];

    public string Edit(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove)
    {
        foreach (var edits in add.GroupBy(Locate))
        {
            SetTags(edits.Key, TagsOf(edits.Key).Union(edits.SelectMany(edit => edit.Tags)));
        }

        foreach (var edits in remove.GroupBy(Locate))
        {
            SetTags(edits.Key, TagsOf(edits.Key).Except(edits.SelectMany(edit => edit.Tags)));
        }

        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { MaxDepth = _depthMax + 1 }))
        {
            _root.WriteTo(json);
        }

        return JsonText.Compact(JsonText.Parse(Encoding.UTF8.GetString(bytes.ToArray()), _depthMax));
    }

    private static string[] Strings(JsonNode? node) =>
        node switch
        {
            JsonArray items => [.. items.OfType<JsonValue>().SelectMany(item => Strings(item))],
            JsonValue value when value.TryGetValue(out string? text) => [text],
            _ => [],
        };

    private static string[] TagsOf(JsonObject schema) => Strings(schema[Keyword]);

    private static void SetTags(JsonObject schema, IEnumerable<string> tags)
    {
        JsonNode?[] items = [.. tags.Select(tag => (JsonNode?)tag)];
        if (items.Length == 0)
        {
            schema.Remove(Keyword);
        }
        else
        {
            schema[Keyword] = new JsonArray(items);
        }
    }

    private JsonObject Locate(SchemaTags edit)
    {
        var (path, type) = edit.SchemaEntity;
        return _entities.TryGetValue(new SchemaEntity(path.TrimStart('.'), type.ToLowerInvariant()), out var schema)
            ? schema
            : throw new SchemaException($"The schema has no {type} at '{JsonText.Shorten(path)}'. Use a path such as 'object.name'.");
    }

    private void Visit(JsonNode? node, string prefix)
    {
        WorkBudget.CheckStack();
        _budget.Spend(prefix.Length);
        if (node is JsonArray branches)
        {
            for (int i = 0; i < branches.Count; i++)
            {
                Visit(branches[i], $"{prefix}{i}.");
            }
        }

        if (node is not JsonObject schema)
        {
            return;
        }

        if (schema.ContainsKey("properties") || Array.IndexOf(Strings(schema["type"]), "object") >= 0)
        {
            _entities.TryAdd(new SchemaEntity(prefix + "object", "sr_record"), schema);
        }

        foreach (var (keyword, value) in schema)
        {
            switch (keyword)
            {
                case "properties" or "definitions" or "$defs" when value is JsonObject members:
                    foreach (var (name, member) in members)
                    {
                        string path = $"{prefix}{(keyword == "properties" ? "object" : keyword)}.{name}";
                        if (keyword == "properties" && member is JsonObject property)
                        {
                            _entities.TryAdd(new SchemaEntity(path, "sr_field"), property);
                        }

                        Visit(member, path + ".");
                    }

                    break;
                case "items" or "prefixItems":
                    Visit(value, prefix + "array.");
                    break;
                case "allOf" or "anyOf" or "oneOf" or "not":
                    Visit(value, $"{prefix}{keyword.ToLowerInvariant()}.");
                    break;
                case "if" or "then" or "else":
                    Visit(value, $"{prefix}conditional.{keyword}.");
                    break;
            }
        }
    }
}
