using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>An Apache Avro schema.</summary>
internal sealed class AvroSchema : ParsedSchema
{
    private readonly SchemaSource _source;
    private readonly AvroDocument _document;

    public AvroSchema(SchemaSource source)
    {
        _document = Guard(new AvroParser(source).Parse);
        _source = source;
        string canonical = Print(_document);

        // Stored schemas are already canonical, so they keep one copy of their text.
        Canonical = canonical == source.Text ? source.Text : canonical;
    }

    public override string Canonical { get; }

    public override string Normalized => field ??= Print(_document, normalizes: true);

    public override string? Name => _document.Root.IsNamed ? _document.Root.Name : null;

    public override IReadOnlyList<string> FieldNames => Array.ConvertAll(_document.Root.Fields, member => member.Name);

    internal AvroType Root => _document.Root;

    public override string? Format(string format) =>
        format.Equals("resolved", StringComparison.OrdinalIgnoreCase) ? Print(_document with { References = [] }) : null;

    public override IReadOnlyList<string> FindProblemsReading(ParsedSchema writer, bool isLenient = false) =>
        writer is AvroSchema other
            ? new AvroCompatibility(_source.DepthMax).FindProblems(_document.Root, other._document.Root)
            : ["TYPE_MISMATCH at /: the writer's schema is not Avro. Keep the schema type."];

    public override IReadOnlyList<SchemaTags> FindTags() => Guard(() => AvroTags.Find(_document.Records));

    public override string EditTags(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove) =>
        Guard(() =>
        {
            AvroDocument copy = new AvroParser(_source).Parse();
            AvroTags.Edit(copy.Records, add, remove);
            return Print(copy);
        });

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json) => Decode(payload, json, JsonStyle.Standard);

    public override void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName = null) =>
        Encode(value, payload, messageName, JsonStyle.Standard);

    internal override JsonNode? CreateSample() => new AvroSample().Of(_document.Root);

    internal override FieldQuery? Resolve(FieldQuery query, string? messageName) => AvroPaths.Resolve(_document.Root, query);

    internal override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style)
    {
        try
        {
            new AvroDecoder(payload, json, _source.DepthMax, style).Decode(_document.Root);
        }
        catch (Exception error) when (error is InvalidOperationException or ArgumentException)
        {
            throw new SchemaException($"The Avro value cannot be written as JSON: {error.Message}", error);
        }
    }

    internal override void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName, JsonStyle style)
    {
        try
        {
            var limits = new AvroLimits(_source.DepthMax, AvroLimits.StepsMax + (4L * JsonMarshal.GetRawUtf8Value(value).Length));
            new AvroEncoder(payload, limits, style != JsonStyle.Standard).Encode(_document.Root, value);
        }
        catch (InvalidOperationException error)
        {
            throw new SchemaException($"The value is missing or is not valid JSON: {error.Message}", error);
        }
    }

    private string Print(AvroDocument document, bool normalizes = false) =>
        Guard(() => new AvroPrinter(document.References, _source.DepthMax, normalizes).Print(document.Root));

    // System.Text.Json reports an unpaired surrogate only when the string is read.
    private static T Guard<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException error)
        {
            throw new SchemaException($"Invalid JSON in the schema: {JsonErrors.Describe(error)}", error);
        }
    }
}
