using System.Text.Json;
using StreamCoord.Schemas.Formats.Json;

namespace StreamCoord.Tables.Decoding;

/// <summary>The values of Kafka Connect's JsonConverter, which each carry their schema: <c>{"schema":…,"payload":…}</c>.</summary>
internal static class ConnectJson
{
    /// <summary>Returns the schema and the number of bytes before the payload; null for any other value.</summary>
    public static (SchemaNode Schema, int PrefixBytes)? TryRead(ReadOnlySpan<byte> value)
    {
        if (value[..Math.Min(value.Length, 24)].IndexOf("\"schema\""u8) < 0)
        {
            return null;
        }
        try
        {
            var json = new Utf8JsonReader(value);
            return
                json.Read()
                && IsNext(ref json, "schema"u8)
                && new JsonPlace(JsonElement.ParseValue(ref json), "") is var schema
                && (schema["optional"] is not null || schema["type"]?.Text == "struct")
                && IsNext(ref json, "payload"u8)
                ? (NodeOf(schema), (int)json.BytesConsumed)
                : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    /// <summary>How older versions of the converter write one.</summary>
    public static bool IsTombstone(ReadOnlySpan<byte> value) =>
        value.StartsWith("{\"schema\":"u8) && value.EndsWith(",\"payload\":null}"u8);

    /// <summary>Empty, and so not valid JSON, if the value is cut off.</summary>
    public static ReadOnlySpan<byte> PayloadOf(ReadOnlySpan<byte> value, int prefixBytes) =>
        value[prefixBytes..].TrimEnd(" \t\r\n"u8) is [.. var payload, (byte)'}'] ? payload : [];

    private static bool IsNext(ref Utf8JsonReader json, ReadOnlySpan<byte> name) =>
        json.Read() && json.TokenType == JsonTokenType.PropertyName && json.ValueTextEquals(name);

    private static SchemaNode NodeOf(JsonPlace schema) =>
        new()
        {
            Types = schema["type"]?.Text switch
            {
                "boolean" => JsonTypes.Boolean,
                "int8" or "int16" or "int32" or "int64" => JsonTypes.Integer,
                "float" or "double" => JsonTypes.Number,
                "string" or "bytes" => JsonTypes.String,
                "array" => JsonTypes.Array,
                "struct" => JsonTypes.Object,
                "map" when schema["keys"]?["type"]?.Text == "string" => JsonTypes.Object,
                _ => JsonTypes.Any,
            },
            Connect = ConnectType.Of(schema["name"], schema["type"], schema["parameters"]),
            Items = schema["items"] is { } items ? NodeOf(items) : null,
            AdditionalProperties = schema["values"] is { } values ? NodeOf(values) : null,
            Properties = (schema["fields"]?.Children ?? []).DistinctBy(NameOf).ToDictionary(NameOf, NodeOf),
        };

    private static string NameOf(JsonPlace field) => field["field"]?.Text ?? "";
}
