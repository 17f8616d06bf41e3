using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Tests.Avro;

/// <summary>Builds schemas and values from JSON that is written with single quotes.</summary>
internal static class AvroText
{
    public static string Quote(string text) => text.Replace('\'', '"');

    public static string RecordOf(string fields, string name = "R") => "{'type':'record','name':'" + name + "','fields':[" + fields + "]}";

    public static string FieldOf(string name, string type) => "{'name':'" + name + "','type':" + type + "}";

    public static ParsedSchema Parse(string text, params string[] references) =>
        ParsedSchema.Parse(SchemaType.Avro, new SchemaSource(Quote(text), [.. references.Select((other, i) => ($"r{i}", Quote(other)))]));

    public static byte[] Encode(ParsedSchema schema, string json)
    {
        var output = new ArrayBufferWriter<byte>();
        schema.Encode(JsonElement.Parse(Quote(json)), output);
        return output.WrittenSpan.ToArray();
    }

    public static string Decode(ParsedSchema schema, byte[] payload)
    {
        var output = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(output);
        schema.Decode(payload, json);
        json.Flush();
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }
}
