using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>An error of a route below /v1: RFC 9457 problem details. The members after the detail belong to particular errors.</summary>
/// <param name="Code">A name that stays the same, such as UNKNOWN_TOPIC_OR_PARTITION or NoNode.</param>
/// <param name="Results">The code of each operation of a multi, or of each record of a batch.</param>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record ApiError(
    string Type,
    string Title,
    int Status,
    string Code,
    string Detail,
    int? ErrorCode = null,
    string? Message = null,
    long? Imported = null,
    long? Copied = null,
    long? Line = null,
    long? Position = null,
    long? LogStartOffset = null,
    long? HighWatermark = null,
    long? SkipTo = null,
    int? Partition = null,
    long? CurrentOffset = null,
    string? Resume = null,
    string? Etag = null,
    IReadOnlyList<int>? Partitions = null,
    IReadOnlyList<string>? Results = null
);

/// <summary>An error of Confluent's REST Proxy or schema registry.</summary>
public sealed record ConfluentError(int ErrorCode, string Message);
