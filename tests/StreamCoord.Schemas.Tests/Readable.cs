using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;

namespace StreamCoord.Schemas.Tests;

/// <summary>Converts to and from the readable form.</summary>
internal static class Readable
{
    public static string Show(this ParsedSchema schema, byte[] payload)
    {
        var output = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(output);
        schema.Decode(payload, json, JsonStyle.Readable);
        json.Flush();
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    public static byte[] Produce(this ParsedSchema schema, string json)
    {
        var output = new ArrayBufferWriter<byte>();
        schema.Encode(JsonElement.Parse(json), output, null, JsonStyle.Readable);
        return output.WrittenSpan.ToArray();
    }

    public static T Pick<T>(this Random random, params T[] items) => items[random.Next(items.Length)];
}
