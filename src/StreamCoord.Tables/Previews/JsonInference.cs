using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Schemas.Registry;
using StreamCoord.Tables.Decoding;

namespace StreamCoord.Tables.Previews;

/// <summary>What a sample of JSON documents has at one place, and the JSON Schema that follows from it. Not thread-safe.</summary>
internal sealed class JsonInference(JsonInference? parent = null)
{
    private const int DepthMax = 8;
    private const int PlacesMax = 20_000;
    private const int MembersMax = PlacesMax / 10;
    private const int PropertiesMax = 300;

    // Below what one schema may have as columns.
    private const int FieldsMax = 900;

    // A place gets a type if this share of its values has it. Otherwise its column has JSON.
    private const double TypeShare = 0.9;
    private const double Half = 0.5;

    private readonly Dictionary<string, int> _types = [];
    private readonly Dictionary<string, int> _formats = [];
    private OrderedDictionary<string, JsonInference> _properties = [];
    private JsonInference? _items;
    private bool _hasNull;
    private int _fractions;
    private int _largeIntegers;

    private bool _wasDictionary;

    // The number of documents that have this place, and the position of the last.
    private int _documents;
    private int _lastDocument;

    // Used only at the root.
    private int _places;
    private bool _isCrowded;

    /// <summary>The values that are objects.</summary>
    public int Objects => _types.GetValueOrDefault("object");

    /// <summary>Whether any documents are Debezium's envelopes.</summary>
    public bool HasChangeEvents =>
        _properties.ContainsKey("after")
        && _properties.ContainsKey("op")
        && _properties.GetValueOrDefault("source")?._properties.ContainsKey("connector") == true;

    private JsonInference? Parent => parent;

    private int Depth { get; } = parent?.Depth + 1 ?? 0;

    private int Count => _types.Values.Sum();

    // A double would round large ids.
    private bool IsReal => _fractions > _largeIntegers;

    // Its properties are data, such as ids or dates.
    private bool IsDictionary =>
        _wasDictionary
        || (_properties.Count > 1 && _properties.Keys.All(name => name is [>= '0' and <= '9', ..]))
        || (_properties.Count > 50 && _properties.Values.All(each => each.Count * 4 < Count));

    /// <summary>Ignores what is not JSON.</summary>
    public void Add(ReadOnlySpan<byte> document)
    {
        if (_isCrowded)
        {
            (_places, _isCrowded) = (ForgetRare(this, _places >= PlacesMax), false);
        }
        try
        {
            var value = JsonElement.Parse(StrictText.WithoutMark(document), new() { MaxDepth = ValueDecoder.DepthMax });
            _lastDocument = ++_documents;
            Add(value, this);
        }
        catch (JsonException)
        {
            // The proposal counts it as a bad record.
        }
    }

    /// <summary>
    /// Returns a schema with the properties that an earlier one lacks, or null if there are none. If there are too many, it has the most
    /// frequent.
    /// </summary>
    public (string? Schema, bool IsPartial) Propose(SchemaVersion? earlier)
    {
        JsonNode before = earlier is null
            ? new JsonObject
            {
                ["$comment"] = SchemaVersion.InferredComment,
                ["type"] = "object",
                ["properties"] = new JsonObject(),
            }
            : JsonNode.Parse(earlier.Utf8, documentOptions: new() { MaxDepth = 1_000 })!;
        // The first pass only finds the places that could get a column.
        HashSet<JsonInference> wanted = [];
        Extend(before.DeepClone() as JsonObject, _ => true, wanted);
        HashSet<JsonInference> chosen = Choose(wanted, FieldsMax - CountFields(before));
        JsonNode after = before.DeepClone();
        Extend(after as JsonObject, chosen.Contains, []);
        return (JsonNode.DeepEquals(before, after) ? null : after.ToJsonString(), chosen.Count < wanted.Count);
    }

    // A place is in no more documents than its parent, so it comes later.
    private static HashSet<JsonInference> Choose(HashSet<JsonInference> wanted, int count)
    {
        (HashSet<JsonInference> chosen, Dictionary<JsonInference, int> members) = ([], []);
        foreach (JsonInference place in wanted.OrderBy(each => (-each._documents, each.Depth)).TakeWhile(_ => chosen.Count < count))
        {
            JsonInference owner = place.Parent!;
            if ((chosen.Contains(owner) || !wanted.Contains(owner)) && members.GetValueOrDefault(owner) < PropertiesMax)
            {
                members[owner] = members.GetValueOrDefault(owner) + 1;
                chosen.Add(place);
            }
        }
        return chosen;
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

    private void Add(JsonElement value, JsonInference root)
    {
        (_documents, _lastDocument) = (_documents + (_lastDocument == root._lastDocument ? 0 : 1), root._lastDocument);
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                _hasNull = true;
                break;
            case JsonValueKind.Object or JsonValueKind.Array when Depth == DepthMax:
                Raise(_types, "");
                break;
            case JsonValueKind.Object:
                Raise(_types, "object");
                foreach (JsonProperty property in value.EnumerateObject())
                {
                    FindPlace(TryRead(() => property.Name), root)?.Add(property.Value, root);
                }
                break;
            case JsonValueKind.Array:
                Raise(_types, "array");
                foreach (JsonElement item in value.EnumerateArray())
                {
                    (_items ??= new(this)).Add(item, root);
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

    private JsonInference? FindPlace(string? name, JsonInference root)
    {
        JsonInference? place = null;
        if (name is not { Length: <= 255 } || _properties.TryGetValue(name, out place))
        {
            return place;
        }
        if (_properties.Count < MembersMax && root._places < PlacesMax)
        {
            root._places++;
            return _properties[name] = new(this);
        }
        root._isCrowded = true;
        return null;
    }

    // Makes room for frequent fields that come later in the sample. Returns the number of places that are left below this one.
    private int ForgetRare(JsonInference root, bool isEverywhere)
    {
        if (isEverywhere || _properties.Count == MembersMax)
        {
            _wasDictionary = IsDictionary;
            _properties = new(
                _properties.Where(each =>
                    each.Value._documents > 1 + root._documents / 100 || each.Value._lastDocument == root._lastDocument
                )
            );
        }
        return _properties.Values.Sum(place => 1 + place.ForgetRare(root, isEverywhere)) + (_items?.ForgetRare(root, isEverywhere) ?? 0);
    }

    private string FindUsual(Dictionary<string, int> counts, double share) =>
        counts.FirstOrDefault(each => each.Value >= share * Count).Key ?? "";

    // Returns null as long as nothing is known but nulls and empty containers.
    private JsonObject? Describe(Predicate<JsonInference> isAllowed, HashSet<JsonInference> added, double share = TypeShare)
    {
        string type = FindUsual(_types, share) switch
        {
            "number" when !IsReal => "integer",
            "object" when IsDictionary => "",
            var usual => usual,
        };
        if (Count == 0 || !isAllowed(this))
        {
            return null;
        }
        JsonObject schema = type is "" ? [] : new() { ["type"] = _hasNull ? new JsonArray(type, "null") : type };
        switch (type)
        {
            case "object":
                schema["properties"] = new JsonObject();
                Extend(schema, isAllowed, added);
                return schema["properties"]!.AsObject().Count > 0 ? schema : null;
            case "array":
                schema["items"] = null;
                _items?.ExtendAt(schema, "items", isAllowed, added);
                return schema["items"] is null ? null : schema;
            case "string" when FindUsual(_formats, share) is not "" and var format:
                schema["format"] = format;
                return schema;
            default:
                return schema;
        }
    }

    private void Extend(JsonObject? schema, Predicate<JsonInference> isAllowed, HashSet<JsonInference> added)
    {
        if (schema?["items"] is JsonObject)
        {
            _items?.ExtendAt(schema, "items", isAllowed, added);
        }
        if (schema?["properties"] is JsonObject properties)
        {
            foreach ((string name, JsonInference place) in _properties)
            {
                place.ExtendAt(properties, name, isAllowed, added);
            }
        }
    }

    private void ExtendAt(JsonObject owner, string name, Predicate<JsonInference> isAllowed, HashSet<JsonInference> added)
    {
        // A property never changes to JSON text, which could share a column with its earlier strings.
        JsonObject? described =
            owner[name] is null ? Describe(isAllowed, added)
            : owner[name] is JsonObject declared && HasOutgrown(declared) ? Describe(isAllowed, added, Half)
            : null;
        if (described is not null && (owner[name] is null || described.Count > 0))
        {
            owner[name] = described;
            added.Add(this);
            return;
        }
        Extend(owner[name] as JsonObject, isAllowed, added);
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
