using System.Text;
using System.Text.Json;
using StreamCoord.Clocks;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Reads the JSON form of a record in Confluent's produce API. Pure.</summary>
internal static class ProduceRecordParser
{
    private const string Binary = "BINARY";
    private const string Json = "JSON";
    private const string Text = "STRING";

    /// <summary>Reads a record.</summary>
    /// <param name="record">The record object. The caller handles its <c>id</c>.</param>
    /// <param name="nowMs">The default record timestamp.</param>
    /// <param name="encoders">The schemas that the record selects.</param>
    /// <exception cref="RequestException">The record is invalid.</exception>
    public static ProduceRecord Parse(JsonElement record, long nowMs, RecordEncoders encoders = default)
    {
        if (record.ValueKind != JsonValueKind.Object)
        {
            throw Refusal("A record must be a JSON object.");
        }
        (byte[]? key, string? keyFormat) = ParseData(record, "key", encoders.Key);
        (byte[]? value, string? valueFormat) = ParseData(record, "value", encoders.Value);
        return new ProduceRecord(
            ParsePartition(record),
            ParseTimestamp(record) ?? nowMs,
            key,
            value,
            ParseHeaders(record),
            keyFormat,
            valueFormat
        )
        {
            Encoders = encoders,
        };
    }

    private static int? ParsePartition(JsonElement record)
    {
        if (!TryGet(record, "partition_id", out JsonElement partition))
        {
            return null;
        }
        if (partition.ValueKind != JsonValueKind.Number || !partition.TryGetInt32(out int number))
        {
            throw Refusal("'partition_id' is not a whole number.");
        }
        return number >= 0
            ? number
            : throw new RequestException(GatewayErrors.PartitionNotFound($"Partition not found. There is no partition {number}."));
    }

    private static long? ParseTimestamp(JsonElement record)
    {
        if (!TryGet(record, "timestamp", out JsonElement timestamp))
        {
            return null;
        }
        return timestamp.ValueKind == JsonValueKind.String && GivenTimes.Parse(timestamp.GetString()) is { } time
            ? time.ToUnixTimeMilliseconds()
            : throw Refusal("'timestamp' is not a time such as \"2026-02-05T19:14:42Z\".");
    }

    private static RecordHeader[] ParseHeaders(JsonElement record)
    {
        if (!TryGet(record, "headers", out JsonElement headers))
        {
            return [];
        }
        if (headers.ValueKind != JsonValueKind.Array)
        {
            throw Refusal("'headers' is not an array.");
        }
        return [.. headers.EnumerateArray().Select(ParseHeader)];
    }

    private static RecordHeader ParseHeader(JsonElement header)
    {
        if (
            header.ValueKind != JsonValueKind.Object
            || !TryGet(header, "name", out JsonElement name)
            || name.ValueKind != JsonValueKind.String
        )
        {
            throw Refusal("A header must be an object with a 'name'.");
        }
        byte[]? value = null;
        if (
            TryGet(header, "value", out JsonElement encoded)
            && (encoded.ValueKind != JsonValueKind.String || !encoded.TryGetBytesFromBase64(out value))
        )
        {
            throw Refusal($"The value of header '{name.GetString()}' is not a base64 string.");
        }
        return new RecordHeader(name.GetString()!, value is null ? null : (ReadOnlyMemory<byte>?)value);
    }

    private static (byte[]? Bytes, string? Format) ParseData(JsonElement record, string member, RecordEncoder? encoder)
    {
        if (!TryGet(record, member, out JsonElement holder))
        {
            return (null, null);
        }
        if (holder.ValueKind != JsonValueKind.Object)
        {
            throw Refusal($"'{member}' is not an object with 'type' and 'data'.");
        }
        string format = encoder is null ? ParseFormat(holder, member) : SchemaChoice.NameOf(encoder.Version.Type);
        return TryGet(holder, "data", out JsonElement data)
            ? (encoder?.Encode(data, GatewayErrors.InvalidRequest) ?? Serialise(format, data), format)
            : (null, format);
    }

    private static string ParseFormat(JsonElement holder, string member)
    {
        string? format = TryGet(holder, "type", out JsonElement type) && type.ValueKind == JsonValueKind.String ? type.GetString() : null;
        if (format is not (Binary or Json or Text))
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable(
                    format is null
                        ? $"'{member}' has no 'type'. Use BINARY, JSON or STRING."
                        : $"'{member}' has the type {format}. Use BINARY, JSON, STRING or, outside transactions, "
                            + "AVRO, JSONSCHEMA or PROTOBUF."
                )
            );
        }
        return format;
    }

    private static byte[] Serialise(string format, JsonElement data)
    {
        switch (format)
        {
            case Json:
                return SerialiseJson(data);
            case Text when data.ValueKind == JsonValueKind.String:
                return Encoding.UTF8.GetBytes(data.GetString()!);
            case Binary when data.ValueKind == JsonValueKind.String && data.TryGetBytesFromBase64(out byte[]? bytes):
                return bytes;
        }
        throw new RequestException(
            GatewayErrors.InvalidRequest($"Bad Request: data={Excerpt(data)} is not a {(format == Text ? "string" : "base64 string")}.")
        );
    }

    private static byte[] SerialiseJson(JsonElement data)
    {
        using var buffer = new PooledBuffer();
        using (var writer = new Utf8JsonWriter(buffer, JsonReply.WriterOptions))
        {
            data.WriteTo(writer);
        }
        return buffer.WrittenSpan.ToArray();
    }

    private static string Excerpt(JsonElement data)
    {
        const int LengthMax = 100;
        string text = data.ToString();
        return text.Length <= LengthMax ? text : $"{text.AsSpan(0, LengthMax)}…";
    }

    /// <summary>Gets a member if it is present and not null.</summary>
    private static bool TryGet(JsonElement holder, string name, out JsonElement value) =>
        holder.TryGetProperty(name, out value) && value.ValueKind != JsonValueKind.Null;

    private static RequestException Refusal(string detail) => new(GatewayErrors.InvalidRequest($"Bad Request: {detail}"));
}
