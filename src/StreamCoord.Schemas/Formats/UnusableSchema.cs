using System.Buffers;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats;

/// <summary>An imported text that cannot be parsed. It can be stored and served; everything else fails with the parser's reason.</summary>
internal sealed class UnusableSchema(string text, string reason) : ParsedSchema
{
    public string Reason => reason;

    public override string Canonical => text;

    public override string Normalized => text;

    public override string? Name => null;

    public override IReadOnlyList<string> FieldNames => [];

    public override string? Format(string format) => null;

    public override IReadOnlyList<string> FindProblemsReading(ParsedSchema writer, bool isLenient = false) => throw Refusal();

    public override IReadOnlyList<SchemaTags> FindTags() => throw Refusal();

    public override string EditTags(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove) => throw Refusal();

    public override void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json) => throw Refusal();

    public override void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName = null) => throw Refusal();

    private SchemaException Refusal() => new(reason);
}
