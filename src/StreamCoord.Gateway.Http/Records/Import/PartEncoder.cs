using System.Buffers;
using System.Text.Json;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Converts the text of an imported key or value to bytes. With a schema but no format, the text is standard JSON.</summary>
internal sealed class PartEncoder(string part, ByteFormat? format, RecordEncoder? schema, string? messageName)
{
    public RecordEncoder? Schema => schema;

    /// <summary>Returns null if the request stores the part as it is.</summary>
    public static async Task<PartEncoder?> OfAsync(HttpContext context, string topic, bool isKey)
    {
        (string part, ByteFormat? format) = isKey ? ("key", RecordFormats.Of(context).Key) : ("value", RecordFormats.Of(context).Value);
        SchemaChoice? choice = SchemaChoice.OfQuery(context, part) ?? (format == ByteFormat.Schema ? new(isKey) : null);
        if (choice is not null && format is not (null or ByteFormat.Schema))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest($"A {part} with a schema needs the format 'schema', or none."));
        }
        RecordEncoder? schema = choice is null ? null : await new SchemaResolver(context, topic).ResolveAsync(choice);
        return schema is null && format is null or ByteFormat.Text
            ? null
            : new(part, format, schema, RequestParameters.Query(context, $"{part}_message"));
    }

    public PartEncoder With(RecordEncoder other) => new(part, format, other, messageName);

    /// <summary>Converts what another schema has encoded to this one.</summary>
    /// <exception cref="LineException">It does not match this schema.</exception>
    public byte[] Convert(RecordEncoder other, byte[] encoded)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json))
        {
            other.Schema.Decode(encoded.AsSpan(SchemaId.NumberBytes), writer, JsonStyle.Readable);
        }
        return new PartEncoder(part, ByteFormat.Schema, schema, messageName).Encode(json.WrittenMemory);
    }

    /// <exception cref="LineException">The text does not have the format, or does not match the schema.</exception>
    public byte[] Encode(ReadOnlyMemory<byte> text)
    {
        try
        {
            if (schema is null)
            {
                return format!.Value.Parse(text.Span);
            }
            using var json = JsonDocument.Parse(text, new() { MaxDepth = 1_000 });
            return schema.Encode(
                json.RootElement,
                GatewayErrors.InvalidRequest,
                format is null ? JsonStyle.Standard : JsonStyle.Readable,
                messageName
            );
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            throw new LineException(
                GatewayErrors.InvalidRequest($"The {part} does not have the format {format?.Name()}. {invalid.Message}")
            );
        }
        catch (JsonException invalid)
        {
            throw new LineException(
                GatewayErrors.InvalidRequest($"A key or value with a schema must be JSON: {JsonErrors.Reason(invalid)}")
            );
        }
        catch (RequestException refusal)
        {
            throw new LineException(refusal.Error);
        }
    }
}
