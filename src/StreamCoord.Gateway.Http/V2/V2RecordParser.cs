using System.Globalization;
using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Schemas;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Parses the records of a v2 produce request. Pure.</summary>
internal static class V2RecordParser
{
    /// <summary>Parses all records of a request.</summary>
    /// <param name="given">The request's records.</param>
    /// <param name="format">The encoding of keys and values.</param>
    /// <param name="partition">The partition that the path names; null when each record may name one.</param>
    /// <param name="recordsMax">The maximum number of records.</param>
    /// <param name="nowMs">The records' time, milliseconds since 1970.</param>
    /// <param name="encoders">The schemas that the request selects.</param>
    /// <exception cref="RequestException">The body is invalid.</exception>
    public static List<ProduceRecord> Parse(
        IReadOnlyList<V2Record> given,
        EmbeddedFormat format,
        int? partition,
        int recordsMax,
        long nowMs,
        RecordEncoders encoders
    )
    {
        if (given.Count == 0)
        {
            throw new RequestException(GatewayErrors.Unprocessable("Payload error. 'records' is required: an array of records."));
        }
        if (given.Count > recordsMax)
        {
            throw new RequestException(
                GatewayErrors.Unprocessable(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Payload error. There are {given.Count} records; "
                            + $"the limit is {recordsMax} ({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceRecordsMax)})."
                    )
                )
            );
        }
        return
        [
            .. given.Select(record => new ProduceRecord(
                partition ?? PartitionOf(record),
                nowMs,
                ParseData(record.Key, "key", format, encoders.Key),
                ParseData(record.Value, "value", format, encoders.Value),
                [],
                null,
                null
            )),
        ];
    }

    private static int? PartitionOf(V2Record record) =>
        record.Partition < 0
            ? throw new RequestException(GatewayErrors.Unprocessable("Payload error. 'partition' must be a non-negative number."))
            : record.Partition;

    private static byte[]? ParseData(JsonElement? part, string member, EmbeddedFormat format, RecordEncoder? encoder)
    {
        if (part is not { } data)
        {
            return null;
        }
        if (format.ToSchemaType() is not null)
        {
            return encoder?.Encode(data, V2Errors.Conversion) ?? throw new RequestException(V2Errors.SchemaMissing(member));
        }
        if (format == EmbeddedFormat.Json)
        {
            return ProxyJson.BytesOf(data);
        }
        try
        {
            return data.GetBytesFromBase64();
        }
        catch (Exception unreadable) when (unreadable is FormatException or InvalidOperationException)
        {
            throw new RequestException(V2Errors.Conversion($"'{member}' is not a base64 string."));
        }
    }
}
