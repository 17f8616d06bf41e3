using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Tests.Json;

/// <summary>Helpers for JSON that is written with single quotes.</summary>
internal static class JsonSamples
{
    public static string Quote(string text) => text.Replace('\'', '"');

    public static ParsedSchema Parse(string text, params (string Name, string Text)[] references) =>
        ParsedSchema.Parse(SchemaType.Json, new SchemaSource(Quote(text), [.. references.Select(r => (r.Name, Quote(r.Text)))]));

    public static string Encode(ParsedSchema schema, string value)
    {
        using var document = JsonDocument.Parse(Quote(value));
        var bytes = new ArrayBufferWriter<byte>();
        schema.Encode(document.RootElement, bytes);
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    public static string Decode(byte[] payload)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes);
        Parse("false").Decode(payload, json);
        json.Flush();
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }

    public static bool Accepts(ParsedSchema schema, string value)
    {
        try
        {
            return Encode(schema, value).Length > 0;
        }
        catch (SchemaException e) when (e.Message.StartsWith("The value at", StringComparison.Ordinal))
        {
            return false;
        }
    }
}
