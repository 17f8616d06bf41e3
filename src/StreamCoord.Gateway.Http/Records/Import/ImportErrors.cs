using System.Globalization;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The errors of an import.</summary>
internal static class ImportErrors
{
    /// <summary>A line that exceeds the topic's batch size limit.</summary>
    public static GatewayError TooLong(long lineBytes, ImportTarget target) =>
        GatewayErrors.TooLarge(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The line has at least {lineBytes} bytes; the limit, including record overhead, "
                    + $"is {Math.Min(target.LineBytesMax, target.BatchBytesMax)} (the topic's max.message.bytes, "
                    + $"or {HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.RequestBodyBytesMax)} if lower). "
                    + $"Split the line or raise the limit."
            )
        );

    /// <summary>A record without a key for a compacted topic.</summary>
    public static GatewayError NoKey(ImportTarget target) =>
        GatewayErrors.Of(
            ErrorCode.InvalidRecord,
            $"The record has no key, which '{target.Topic}' needs because its cleanup.policy is compact. "
                + $"Add keys by using JSON lines or the CLI's --key-separator."
        );

    /// <summary>A record that is older than the topic's retention.</summary>
    public static GatewayError Expired(long timestampMs, ImportTarget target) =>
        GatewayErrors.InvalidRequest(
            string.Create(
                CultureInfo.InvariantCulture,
                $"The record is from {DateTimeOffset.FromUnixTimeMilliseconds(timestampMs):u}, so the retention.ms={target.RetentionMs} "
                    + $"of '{target.Topic}' would delete it. Raise that setting first: "
                    + $"streamcoord topics alter {target.Topic} --config retention.ms=-1 keeps all records."
            )
        );

    /// <summary>A record whose transaction was open when it was saved.</summary>
    public static GatewayError Pending() =>
        GatewayErrors.InvalidRequest(
            "The record's transaction was pending when it was saved, and may have been aborted. Export the records again. "
                + "Or remove the line, or its member 'transaction' if you know that it was committed."
        );

    /// <summary>Adds the line number to an error.</summary>
    public static GatewayError AtLine(GatewayError error, long line) =>
        error with
        {
            Detail = string.Create(CultureInfo.InvariantCulture, $"Line {line}: {error.Detail}"),
            Line = line,
        };

    /// <summary>Adds the number of imported records, and how to import the rest, to the error that ended an import.</summary>
    /// <param name="error">What went wrong.</param>
    /// <param name="imported">How many records are durable.</param>
    /// <param name="resume">The resume token. Null if the import must restart at the first line or the token is too long.</param>
    public static GatewayError After(GatewayError error, long imported, string? resume) =>
        error.With(problem => problem with { Imported = imported, Resume = resume }) with
        {
            Detail = string.Create(
                CultureInfo.InvariantCulture,
                $"{error.Detail} {Count(imported)} imported.{AdviceFor(imported, resume)}"
            ),
        };

    private static string AdviceFor(long imported, string? resume) =>
        (imported, resume) switch
        {
            (_, not null) => $" To import the others, send the whole file again with the parameter resume={resume}.",
            (0, null) => "",
            _ => " They span too many partitions to resume; sending the file again will duplicate them.",
        };

    private static string Count(long imported) =>
        imported switch
        {
            0 => "No record was",
            1 => "1 record was",
            _ => $"{imported} records were",
        };
}
