using System.Text;
using System.Text.Json;
using StreamCoord.Api.Models;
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
    /// <param name="record">The record.</param>
    /// <param name="nowMs">The default record timestamp.</param>
    /// <param name="encoders">The schemas that the record selects.</param>
    /// <exception cref="RequestException">The record is invalid.</exception>
    public static ProduceRecord Parse(V3Record record, long nowMs, RecordEncoders encoders = default)
    {
        if (record.PartitionId < 0)
        {
            RequestException.Throw(GatewayErrors.PartitionNotFound($"Partition not found. There is no partition {record.PartitionId}."));
        }
        (byte[]? key, string? keyFormat) = ParseData(record.Key, "key", encoders.Key);
        (byte[]? value, string? valueFormat) = ParseData(record.Value, "value", encoders.Value);
        return new ProduceRecord(
            record.PartitionId,
            record.Timestamp is null ? nowMs : ParseTimestamp(record.Timestamp),
            key,
            value,
            [.. (record.Headers ?? []).Select(header => HeaderOf(header.Name, header.Value))],
            keyFormat,
            valueFormat
        )
        {
            Encoders = encoders,
        };
    }

    public static long ParseTimestamp(string text) =>
        GivenTimes.Parse(text)?.ToUnixTimeMilliseconds() ?? throw Refusal("'timestamp' is not a time such as \"2026-02-05T19:14:42Z\".");

    public static RecordHeader HeaderOf(string name, byte[]? value) => new(name, value is null ? null : (ReadOnlyMemory<byte>?)value);

    private static (byte[]? Bytes, string? Format) ParseData(V3Data? part, string member, RecordEncoder? encoder)
    {
        if (part is null)
        {
            return (null, null);
        }
        string format = encoder is null ? ParseFormat(part, member) : SchemaChoice.NameOf(encoder.Version.Type);
        return part.Data is { } data
            ? (encoder?.Encode(data, GatewayErrors.InvalidRequest) ?? Serialise(format, data), format)
            : (null, format);
    }

    private static string ParseFormat(V3Data part, string member)
    {
        string? format = part.Type;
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
        return part is { Schema: null, SchemaId: null, SchemaVersion: null, Subject: null, SubjectNameStrategy: null }
            ? format
            : throw Refusal($"'{member}' has the type {format}, which takes no schema or subject.");
    }

    private static byte[] Serialise(string format, JsonElement data)
    {
        switch (format)
        {
            case Json:
                return ProxyJson.BytesOf(data);
            case Text when data.ValueKind == JsonValueKind.String:
                return Encoding.UTF8.GetBytes(data.GetString()!);
            case Binary when data.ValueKind == JsonValueKind.String && data.TryGetBytesFromBase64(out byte[]? bytes):
                return bytes;
        }
        throw new RequestException(
            GatewayErrors.InvalidRequest($"Bad Request: data={Excerpt(data)} is not a {(format == Text ? "string" : "base64 string")}.")
        );
    }

    private static string Excerpt(JsonElement data)
    {
        const int LengthMax = 100;
        string text = data.ToString();
        return text.Length <= LengthMax ? text : $"{text.AsSpan(0, LengthMax)}…";
    }

    private static RequestException Refusal(string detail) => new(GatewayErrors.InvalidRequest($"Bad Request: {detail}"));
}
