using System.Globalization;
using System.Text.Json;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Parses the records of a v2 produce request. Pure.</summary>
internal static class V2RecordParser
{
    /// <summary>Parses all records of a request.</summary>
    /// <param name="body">The request's body: an object with 'records'.</param>
    /// <param name="format">The encoding of keys and values.</param>
    /// <param name="partition">The partition that the path names; null when each record may name one.</param>
    /// <param name="recordsMax">The maximum number of records.</param>
    /// <param name="nowMs">The records' time, milliseconds since 1970.</param>
    /// <param name="encoders">The schemas that the request selects.</param>
    /// <exception cref="RequestException">The body is invalid.</exception>
    public static List<ProduceRecord> Parse(
        JsonElement body,
        EmbeddedFormat format,
        int? partition,
        int recordsMax,
        long nowMs,
        RecordEncoders encoders
    )
    {
        if (
            body.ValueKind != JsonValueKind.Object
            || !body.TryGetProperty("records", out JsonElement array)
            || array.ValueKind != JsonValueKind.Array
            || array.GetArrayLength() == 0
        )
        {
            throw new RequestException(GatewayErrors.Unprocessable("Payload error. 'records' is required: an array of records."));
        }
        if (array.GetArrayLength() > recordsMax)
        {
            throw new RequestException(
                GatewayErrors.Unprocessable(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Payload error. There are {array.GetArrayLength()} records; "
                            + $"the limit is {recordsMax} ({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceRecordsMax)})."
                    )
                )
            );
        }
        var records = new List<ProduceRecord>(array.GetArrayLength());
        foreach (JsonElement record in array.EnumerateArray())
        {
            if (record.ValueKind != JsonValueKind.Object)
            {
                throw new RequestException(
                    GatewayErrors.Unprocessable("Payload error. A record must be an object with 'key' and 'value'.")
                );
            }
            records.Add(
                new ProduceRecord(
                    partition ?? ParsePartition(record),
                    nowMs,
                    ParseData(record, "key", format, encoders.Key),
                    ParseData(record, "value", format, encoders.Value),
                    [],
                    null,
                    null
                )
            );
        }
        return records;
    }

    private static int? ParsePartition(JsonElement record)
    {
        if (!record.TryGetProperty("partition", out JsonElement partition) || partition.ValueKind == JsonValueKind.Null)
        {
            return null;
        }
        return partition.ValueKind == JsonValueKind.Number && partition.TryGetInt32(out int number) && number >= 0
            ? number
            : throw new RequestException(GatewayErrors.Unprocessable("Payload error. 'partition' must be a non-negative number."));
    }

    private static byte[]? ParseData(JsonElement record, string member, EmbeddedFormat format, RecordEncoder? encoder)
    {
        if (!record.TryGetProperty(member, out JsonElement data) || data.ValueKind == JsonValueKind.Null)
        {
            return null;
        }
        if (format.ToSchemaType() is not null)
        {
            return encoder?.Encode(data, V2Errors.Conversion) ?? throw new RequestException(V2Errors.SchemaMissing(member));
        }
        if (format == EmbeddedFormat.Json)
        {
            using var buffer = new PooledBuffer();
            using (var writer = new Utf8JsonWriter(buffer, JsonReply.WriterOptions))
            {
                data.WriteTo(writer);
            }
            return buffer.WrittenSpan.ToArray();
        }
        return data.ValueKind == JsonValueKind.String && data.TryGetBytesFromBase64(out byte[]? bytes)
            ? bytes
            : throw new RequestException(V2Errors.Conversion($"'{member}' is not a base64 string."));
    }
}
