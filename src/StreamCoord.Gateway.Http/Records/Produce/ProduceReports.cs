using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Creates the delivery reports of Confluent's produce API. Pure.</summary>
internal static class ProduceReports
{
    /// <summary>The id is that of a batch's entry.</summary>
    public static V3Report Of(string clusterId, string topic, ProduceOutcome outcome, string? id = null) =>
        outcome.Record is not { } record
            ? new(id, outcome.Error!.ConfluentCode, outcome.Error.Detail)
            : new(
                id,
                id is null ? StatusCodes.Status200OK : null,
                null,
                clusterId,
                topic,
                outcome.Partition,
                outcome.Offset.Value,
                DateTimeOffset
                    .FromUnixTimeMilliseconds(outcome.TimestampMs)
                    .ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture),
                ReportOf(record.KeyFormat, record.Key, record.Encoders.Key),
                ReportOf(record.ValueFormat, record.Value, record.Encoders.Value)
            );

    private static V3DataReport? ReportOf(string? format, byte[]? bytes, RecordEncoder? encoder) =>
        format is null ? null : new(format, encoder?.Version.Subject, encoder?.Version.Id, encoder?.Version.Version, bytes?.Length ?? 0);
}
