using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>A JSON Schema of draft 4, 6, 7 (the default), 2019-09 or 2020-12.</summary>
internal sealed class JsonSchemaDocument : ParsedSchema
{
    private readonly SchemaNode _root;
    private readonly long _length;
    private readonly int _depthMax;
    private string? _normalized;

    public JsonSchemaDocument(SchemaSource source)
    {
        _depthMax = source.DepthMax;
        var root = new JsonPlace(JsonText.Parse(source.Text, _depthMax), "");
        Canonical = JsonText.Compact(root.Value);
        _length = Canonical.Length + source.References.Sum(reference => (long)reference.Text.Length);
        try
        {
            _root = new SchemaLinker(source, new WorkBudget("Parsing the schema", _length, _depthMax)).Link(root);
        }
        catch (Exception e) when (e is InvalidOperationException or UriFormatException)
        {
            throw new SchemaException($"A reference has invalid Unicode or an invalid URI: {e.Message}", e);
        }

        Name = root["title"]?.Text;
        FieldNames = [.. (_root is { HasAssertions: false, References: [var link] } ? link.Target : _root).Properties.Keys];
    }

    public override string Canonical { get; }

    public override string Normalized => _normalized ??= JsonText.Sorted(JsonText.Parse(Canonical, _depthMax));

    public override string? Name { get; }

    public override IReadOnlyList<string> FieldNames { get; }

    internal SchemaNode Root => _root;

    public override string? Format(string format) => null;

    public override IReadOnlyList<string> FindProblemsReading(ParsedSchema writer, bool isLenient = false)
    {
        if (writer is not JsonSchemaDocument other)
        {
            return ["The writer's schema is not a JSON Schema. Keep the schema type."];
        }

        var comparer = new SchemaComparer(new WorkBudget("Comparing the schemas", _length + other._length, _depthMax), isLenient);
        return [.. comparer.Compare(_root, other._root).Select(found => $"{found.Code} at #{found.Path}: {found.Advice}")];
    }

    public override IReadOnlyList<SchemaTags> FindTags() => new JsonSchemaTags(Canonical, _depthMax).Find();

    public override string EditTags(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove) =>
        new JsonSchemaTags(Canonical, _depthMax).Edit(add, remove);

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json)
    {
        if (!Utf8.IsValid(payload))
        {
            throw new SchemaException("The record is not valid JSON: it is not UTF-8.");
        }

        try
        {
            var reader = new Utf8JsonReader(payload, new JsonReaderOptions { MaxDepth = _depthMax });
            var start = reader;
            bool hasEscapes = false;
            while (reader.Read())
            {
                hasEscapes |= reader.ValueIsEscaped;
            }

            // Rewriting detects unpaired surrogates and keeps a record on one line.
            if (hasEscapes || json.Options.Indented || payload.ContainsAny((byte)'\n', (byte)'\r'))
            {
                using var document = JsonDocument.ParseValue(ref start);
                document.WriteTo(json);
            }
            else
            {
                json.WriteRawValue(payload, skipInputValidation: true);
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw JsonText.Invalid(e);
        }
    }

    public override void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName = null)
    {
        // Validates what is written: without duplicate keys and within the depth limit.
        string text = JsonText.Compact(value);
        var budget = new WorkBudget("Validating the value", _length + text.Length, _depthMax);
        new ValueValidator(budget).Validate(_root, JsonText.Parse(text, _depthMax));
        Encoding.UTF8.GetBytes(text.AsSpan(), payload);
    }

    internal override JsonNode? CreateSample() => new JsonSample().Of(_root);

    internal override FieldQuery? Resolve(FieldQuery query, string? messageName) => JsonPaths.IsDeclared(_root, query.Steps) ? query : null;
}
