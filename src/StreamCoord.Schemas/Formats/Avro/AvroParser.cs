using System.Globalization;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>A parsed schema, the top-level types of its references, and the records that it defines itself.</summary>
internal sealed record AvroDocument(AvroType Root, AvroType[] References, AvroType[] Records);

/// <summary>Parses a schema and its references. As in Java Avro 1.12, a name may be used before its definition.</summary>
internal sealed class AvroParser(SchemaSource source)
{
    private static readonly string[] TypeKeys =
    [
        "type",
        "name",
        "namespace",
        "doc",
        "aliases",
        "fields",
        "symbols",
        "items",
        "values",
        "size",
    ];
    private static readonly string[] EnumKeys = [.. TypeKeys, "default"];
    private static readonly string[] FieldKeys = ["name", "type", "doc", "default", "order", "aliases"];
    private static readonly string[] Orders = ["ascending", "descending", "ignore"];
    private static readonly Dictionary<string, AvroType> Primitives = "null boolean int long float double bytes string"
        .Split(' ')
        .ToDictionary(name => name, name => new AvroType(AvroNames.KindOf(name), name));

    private readonly Dictionary<string, AvroType> _named = [];
    private readonly List<AvroType> _records = [];
    private readonly List<AvroType> _redefinitions = [];
    private bool _checksNames;

    public AvroDocument Parse()
    {
        // References are stored schemas, so they are never checked strictly.
        AvroType[] references = [.. source.References.Select(reference => ReadText(reference.Text, $"reference '{reference.Name}'"))];
        _records.Clear();
        _checksNames = source.IsStrict;
        AvroType root = ReadText(source.Text, "the schema");
        if (_named.Values.FirstOrDefault(type => type.Kind == AvroKind.Undefined) is { } missing)
        {
            throw new SchemaException($"The type '{missing.Name}' is not defined. Define it, or add a reference to its schema.");
        }

        if (_redefinitions.Find(type => !HaveSameShape(type, _named[type.Name])) is { } conflict)
        {
            throw new SchemaException($"The type '{conflict.Name}' has two different definitions. Rename or remove one.");
        }

        if (source.IsStrict)
        {
            AvroDefaults.Validate(_records, new AvroLimits(source.DepthMax));
        }

        return new AvroDocument(root, references, [.. _records]);
    }

    private AvroType ReadText(string text, string owner)
    {
        try
        {
            // A record takes three levels of JSON, and a default inside it has a depth of its own.
            var options = new JsonDocumentOptions { MaxDepth = 4 * source.DepthMax, CommentHandling = JsonCommentHandling.Skip };
            using var document = JsonDocument.Parse(text, options);
            return ReadType(document.RootElement, "", owner, 1);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new SchemaException($"Invalid JSON in {owner}: {JsonErrors.Describe(error)}", error);
        }
    }

    private AvroType ReadType(JsonElement json, string space, string owner, int depth)
    {
        AvroLimits.CheckDepth(depth, source.DepthMax);
        return json.ValueKind switch
        {
            JsonValueKind.String => Resolve(json.GetString()!, space),
            JsonValueKind.Array => ReadUnion(json, space, owner, depth),
            JsonValueKind.Object => ReadObject(json, space, owner, depth),
            _ => throw new SchemaException($"A type is missing or invalid in {owner}. Use a name, an object or an array."),
        };
    }

    private AvroType Resolve(string name, string space)
    {
        if (Primitives.TryGetValue(name, out AvroType? type))
        {
            return type;
        }

        string fullName = AvroNames.CheckLength(name.Contains('.') ? name : AvroNames.Qualify(name, space));
        return _named.GetValueOrDefault(fullName) ?? _named.GetValueOrDefault(name) ?? Declare(fullName);
    }

    private AvroType Declare(string fullName) => _named[fullName] = new AvroType(AvroKind.Undefined, fullName);

    private AvroType ReadUnion(JsonElement json, string space, string owner, int depth)
    {
        AvroType[] branches = [.. json.EnumerateArray().Select(branch => ReadType(branch, space, owner, depth + 1))];
        if (branches.Any(branch => branch.Kind == AvroKind.Union))
        {
            throw new SchemaException($"A union in {owner} contains another union. Merge them.");
        }

        var union = new AvroType(AvroKind.Union, "union") { Children = branches };
        CheckMembers(union, owner);
        return union;
    }

    private AvroType ReadObject(JsonElement json, string space, string owner, int depth)
    {
        string keyword = Text(json, "type") ?? throw Needs(owner, "type", "a string");
        AvroKind kind = keyword == "error" ? AvroKind.Record : AvroNames.KindOf(keyword);
        if (kind is AvroKind.Undefined or AvroKind.Union)
        {
            return Resolve(keyword, space);
        }

        if (kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed)
        {
            string name = Text(json, "name") ?? throw Needs(owner, "name", "a string");
            AvroType named = Define(kind, AvroNames.Qualify(name, Text(json, "namespace") ?? space));
            named.IsError = keyword == "error";
            ReadDefinition(json, named, depth);
            return _named[named.Name];
        }

        var type = new AvroType(kind, keyword) { Properties = ReadProperties(json, TypeKeys) };
        if (kind is AvroKind.Array or AvroKind.Map)
        {
            type.Children = [ReadType(Get(json, kind == AvroKind.Array ? "items" : "values"), space, owner, depth + 1)];
        }

        return type;
    }

    private AvroType Define(AvroKind kind, string fullName)
    {
        if (Primitives.ContainsKey(fullName))
        {
            throw new SchemaException($"'{fullName}' is the name of a primitive type. Choose another name.");
        }

        if (_checksNames)
        {
            Array.ForEach(fullName.Split('.'), part => AvroNames.Validate(part, fullName));
        }

        AvroType type = _named.GetValueOrDefault(fullName) ?? Declare(fullName);
        if (type.Kind != AvroKind.Undefined)
        {
            // Two references may each contain the same type. The first definition is used.
            _redefinitions.Add(new AvroType(kind, fullName));
            return _redefinitions[^1];
        }

        type.Kind = kind;
        if (kind == AvroKind.Record)
        {
            _records.Add(type);
        }

        return type;
    }

    private void ReadDefinition(JsonElement json, AvroType type, int depth)
    {
        string space = AvroNames.Namespace(type.Name);
        string owner = $"type '{type.Name}'";
        type.Doc = Text(json, "doc");
        type.Aliases = ReadAliases(json, space, owner);
        type.Properties = ReadProperties(json, type.Kind == AvroKind.Enum ? EnumKeys : TypeKeys);
        switch (type.Kind)
        {
            case AvroKind.Record:
                type.Fields = [.. Items(json, "fields", owner).Select(item => ReadField(item, space, owner, depth))];
                break;
            case AvroKind.Enum:
                type.Symbols = [.. Names(json, "symbols", owner)];
                if (Text(json, "default") is { } symbol)
                {
                    type.Default = type.Symbols.Contains(symbol) ? Get(json, "default").Clone() : throw Needs(owner, "default", "a symbol");
                }

                break;
            default:
                type.Size =
                    Get(json, "size") is { ValueKind: JsonValueKind.Number } number && number.TryGetInt32(out int size) && size >= 0
                        ? size
                        : throw Needs(owner, "size", "a number of bytes");
                break;
        }

        CheckMembers(type, owner);
    }

    private AvroField ReadField(JsonElement json, string space, string parent, int depth)
    {
        string name = AvroNames.CheckLength(Text(json, "name") ?? throw Needs($"each field of {parent}", "name", "a string"));
        string owner = $"field '{name}' of {parent}";
        AvroType type = ReadType(Get(json, "type"), space, owner, depth + 1);
        string given = Text(json, "order") ?? Orders[0];
        string order = Array.Find(Orders, known => known.Equals(given, StringComparison.OrdinalIgnoreCase))
            ?? throw Needs(owner, "order", "ascending, descending or ignore");
        return new AvroField(name, type)
        {
            Doc = Text(json, "doc"),
            Default = ReadDefault(json, type),
            Order = order == Orders[0] ? null : order,
            Aliases = ReadAliases(json, "", owner),
            Properties = ReadProperties(json, FieldKeys),
        };
    }

    private void CheckMembers(AvroType type, string owner)
    {
        HashSet<string> seen = [];
        foreach (string member in type.Members)
        {
            if (!seen.Add(member))
            {
                throw new SchemaException($"'{member}' occurs twice in {owner}. Remove one.");
            }

            if (_checksNames && type.IsNamed)
            {
                AvroNames.Validate(member, type.Name);
            }
        }
    }

    private static JsonElement? ReadDefault(JsonElement json, AvroType type)
    {
        if (
            type.Kind is AvroKind.Float or AvroKind.Double
            && double.TryParse(Text(json, "default"), NumberStyles.Float, CultureInfo.InvariantCulture, out double quoted)
            && double.IsFinite(quoted)
        )
        {
            return JsonElement.Parse(JavaJson.FormatDouble(quoted));
        }

        return json.TryGetProperty("default", out JsonElement value) ? value.Clone() : null;
    }

    private static OrderedDictionary<string, JsonElement>? ReadProperties(JsonElement json, string[] reserved)
    {
        OrderedDictionary<string, JsonElement>? properties = null;
        foreach (JsonProperty property in json.EnumerateObject())
        {
            if (!reserved.Contains(property.Name))
            {
                properties ??= [];
                properties[property.Name] = property.Value.Clone();
            }
        }

        return properties;
    }

    private static bool HaveSameShape(AvroType left, AvroType right) =>
        (left.Kind, left.Size) == (right.Kind, right.Size)
        && left.Members.SequenceEqual(right.Members)
        && left.Children.Zip(right.Children)
            .Concat(left.Fields.Zip(right.Fields, (a, b) => (First: a.Type, Second: b.Type)))
            .All(pair => pair.First.IsNamed ? pair.First == pair.Second : HaveSameShape(pair.First, pair.Second));

    private static string[] ReadAliases(JsonElement json, string space, string owner) =>
        json.TryGetProperty("aliases", out _)
            ? [.. Names(json, "aliases", owner).Select(name => AvroNames.Qualify(name, space)).Distinct()]
            : [];

    private static IEnumerable<string> Names(JsonElement json, string key, string owner) =>
        Items(json, key, owner)
            .Select(item =>
                item.ValueKind == JsonValueKind.String
                    ? AvroNames.CheckLength(item.GetString()!)
                    : throw Needs(owner, key, "an array of strings")
            );

    private static JsonElement.ArrayEnumerator Items(JsonElement json, string key, string owner) =>
        Get(json, key) is { ValueKind: JsonValueKind.Array } array ? array.EnumerateArray() : throw Needs(owner, key, "an array");

    private static string? Text(JsonElement json, string key) =>
        Get(json, key) is { ValueKind: JsonValueKind.String } text ? text.GetString() : null;

    private static JsonElement Get(JsonElement json, string key) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(key, out JsonElement value) ? value : default;

    private static SchemaException Needs(string owner, string key, string expected) => new($"In {owner}, \"{key}\" must be {expected}.");
}
