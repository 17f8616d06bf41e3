using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables.Decoding;

namespace StreamCoord.Tables.Previews;

/// <summary>What a sample of JSON documents has at one place, and the JSON Schema that follows from it. Not thread-safe.</summary>
internal sealed class JsonInference
{
    private const int DepthMax = 8;
    private const int PlacesMax = 20_000;
    private const int PropertiesMax = 300;

    // Below what one schema may have as columns.
    private const int FieldsMax = 900;

    // A place gets a type if this share of its values has it. Otherwise its column has JSON.
    private const double TypeShare = 0.9;
    private const double Half = 0.5;

    private readonly Dictionary<string, int> _types = [];
    private readonly Dictionary<string, int> _formats = [];
    private readonly OrderedDictionary<string, JsonInference> _properties = [];
    private JsonInference? _items;
    private bool _hasNull;
    private int _fractions;
    private int _largeIntegers;

    // Used only at the root.
    private int _places;
    private int _fields;

    /// <summary>The values that are objects.</summary>
    public int Objects => _types.GetValueOrDefault("object");

    private int Count => _types.Values.Sum();

    // A double would round large ids.
    private bool IsReal => _fractions > _largeIntegers;

    // Its properties are data, such as ids or dates.
    private bool IsDictionary =>
        _properties.Count > 1
        && (
            _properties.Keys.All(name => name is [>= '0' and <= '9', ..])
            || (_properties.Count > 50 && _properties.Values.All(each => each.Count * 4 < Count))
        );

    /// <summary>Ignores what is not JSON.</summary>
    public void Add(ReadOnlySpan<byte> document)
    {
        try
        {
            Add(JsonElement.Parse(JsonSource.WithoutByteOrderMark(document), new() { MaxDepth = ValueDecoder.DepthMax }), this, 0);
        }
        catch (JsonException)
        {
            // The proposal counts it as a bad record.
        }
    }

    /// <summary>Returns a schema with the properties that an earlier one lacks; null if there are none.</summary>
    public string? Propose(SchemaVersion? earlier)
    {
        JsonNode before = earlier is null
            ? new JsonObject
            {
                ["$comment"] = SchemaVersion.InferredComment,
                ["type"] = "object",
                ["properties"] = new JsonObject(),
            }
            : JsonNode.Parse(earlier.Utf8, documentOptions: new() { MaxDepth = 1_000 })!;
        JsonNode after = before.DeepClone();
        _fields = CountFields(before);
        Extend(after as JsonObject, this);
        return JsonNode.DeepEquals(before, after) ? null : after.ToJsonString();
    }

    private static int CountFields(JsonNode? schema) =>
        schema is JsonObject parts
            ? 1 + CountFields(parts["items"]) + ((parts["properties"] as JsonObject)?.Sum(each => CountFields(each.Value)) ?? 0)
            : 0;

    // The library throws on half of a surrogate pair.
    private static string? TryRead(Func<string?> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    // A time without an offset is not an instant.
    private static string FormatOf(string? text) =>
        text switch
        {
            { Length: 10 } when TimeValues.ParseDate(text) is not null => "date",
            { Length: >= 20 and < 40 }
            and ([.., 'Z'] or [.., '+' or '-', _, _, ':', _, _] or [.., '+' or '-', _, _, _, _])
                when TimeValues.ParseInstant(text, out _) is not null => "date-time",
            _ => "",
        };

    private static void Raise(Dictionary<string, int> counts, string key) => counts[key] = counts.GetValueOrDefault(key) + 1;

    private void Add(JsonElement value, JsonInference root, int depth)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                _hasNull = true;
                break;
            case JsonValueKind.Object or JsonValueKind.Array when depth == DepthMax:
                Raise(_types, "");
                break;
            case JsonValueKind.Object:
                Raise(_types, "object");
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    FindPlace(TryRead(() => property.Name), root)?.Add(property.Value, root, depth + 1);
                }
                break;
            case JsonValueKind.Array:
                Raise(_types, "array");
                foreach (JsonElement item in value.EnumerateArray())
                {
                    (_items ??= new()).Add(item, root, depth + 1);
                }
                break;
            case JsonValueKind.String:
                Raise(_types, "string");
                Raise(_formats, FormatOf(TryRead(value.GetString)));
                break;
            case JsonValueKind.Number:
                bool isFraction = value.GetRawText().AsSpan().ContainsAny(".eE");
                _fractions += isFraction ? 1 : 0;
                _largeIntegers += value.TryGetInt64(out long integer) && integer is > 1L << 53 or < -(1L << 53) ? 1 : 0;
                Raise(_types, isFraction || value.TryGetInt64(out _) ? "number" : "");
                break;
            default:
                Raise(_types, "boolean");
                break;
        }
    }

    private JsonInference? FindPlace(string? name, JsonInference root) =>
        name is not { Length: <= 255 } ? null
        : _properties.TryGetValue(name, out JsonInference? known) ? known
        : _properties.Count < PlacesMax / 10 && root._places++ < PlacesMax ? _properties[name] = new()
        : null;

    private string FindUsual(Dictionary<string, int> counts, double share) =>
        counts.FirstOrDefault(each => each.Value >= share * Count).Key ?? "";

    // Returns null as long as nothing is known but nulls and empty containers.
    private JsonObject? Describe(JsonInference root, double share = TypeShare)
    {
        string type = FindUsual(_types, share) switch
        {
            "number" when !IsReal => "integer",
            "object" when IsDictionary => "",
            var usual => usual,
        };
        if (Count == 0 || root._fields >= FieldsMax)
        {
            return null;
        }
        root._fields++;
        JsonObject schema = type is "" ? [] : new() { ["type"] = _hasNull ? new JsonArray(type, "null") : type };
        switch (type)
        {
            case "object":
                schema["properties"] = new JsonObject();
                Extend(schema, root);
                return schema["properties"]!.AsObject().Count > 0 ? schema : null;
            case "array":
                return (schema["items"] = _items?.Describe(root)) is null ? null : schema;
            case "string" when FindUsual(_formats, share) is not "" and var format:
                schema["format"] = format;
                return schema;
            default:
                return schema;
        }
    }

    private void Extend(JsonObject? schema, JsonInference root)
    {
        if (schema?["items"] is JsonObject)
        {
            _items?.ExtendAt(schema, "items", root);
        }
        if (schema?["properties"] is JsonObject properties)
        {
            HashSet<JsonInference> frequent =
            [
                .. _properties
                    .Where(each => properties[each.Key] is null)
                    .Select(each => each.Value)
                    .OrderByDescending(place => place.Count)
                    .Take(Math.Min(PropertiesMax, FieldsMax - root._fields)),
            ];
            // One large object must not use up the fields before the primitive ones beside it have theirs.
            root._fields += frequent.Count;
            foreach (
                (string name, JsonInference place) in _properties.Where(each =>
                    properties[each.Key] is not null || frequent.Contains(each.Value)
                )
            )
            {
                root._fields -= frequent.Contains(place) ? 1 : 0;
                place.ExtendAt(properties, name, root);
            }
        }
    }

    private void ExtendAt(JsonObject parent, string name, JsonInference root)
    {
        // A property never changes to JSON text, which could share a column with its earlier strings.
        JsonObject? described =
            parent[name] is null ? Describe(root)
            : parent[name] is JsonObject declared && HasOutgrown(declared) ? Describe(root, Half)
            : null;
        if (described is not null && (parent[name] is null || described.Count > 0))
        {
            parent[name] = described;
            return;
        }
        Extend(parent[name] as JsonObject, root);
    }

    // A new type gets a new column, and leaves the old one null. A few strays are no reason for that.
    private bool HasOutgrown(JsonObject schema) =>
        (schema["type"] is JsonArray types ? types.FirstOrDefault() : schema["type"])?.ToString() switch
        {
            null => false,
            "integer" when IsReal => true,
            "string" when schema["format"] is { } format => _formats.GetValueOrDefault(format.ToString()) < Half * Count,
            var type => _types.GetValueOrDefault(type == "integer" ? "number" : type) < Half * Count,
        };
}
