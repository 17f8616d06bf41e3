using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>A record in the Confluent REST Proxy's v3.</summary>
/// <param name="Timestamp">A time such as 2026-02-05T19:14:42Z.</param>
public record V3Record(
    int? PartitionId = null,
    IReadOnlyList<V3Header>? Headers = null,
    V3Data? Key = null,
    V3Data? Value = null,
    string? Timestamp = null
);

/// <summary>A record header.</summary>
public sealed record V3Header(string Name, byte[]? Value = null);

/// <summary>A key or value, and its format or schema.</summary>
[JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)]
public sealed record V3Data(
    JsonElement? Data = null,
    string? Type = null,
    string? Subject = null,
    string? SubjectNameStrategy = null,
    int? SchemaId = null,
    int? SchemaVersion = null,
    string? Schema = null
);

/// <summary>Records that each get their own result.</summary>
public sealed record V3Batch(IReadOnlyList<V3BatchEntry>? Entries);

/// <summary>A record of a batch.</summary>
public sealed record V3BatchEntry(string? Id) : V3Record;

/// <summary>The result of one record. Outside a batch, a success has the error code 200.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record V3Report(
    string? Id = null,
    int? ErrorCode = null,
    string? Message = null,
    string? ClusterId = null,
    string? TopicName = null,
    int? PartitionId = null,
    long? Offset = null,
    string? Timestamp = null,
    V3DataReport? Key = null,
    V3DataReport? Value = null
);

/// <summary>How a key or value was stored.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record V3DataReport(string Type, string? Subject, int? SchemaId, int? SchemaVersion, int Size);

/// <summary>The results of a batch.</summary>
public sealed record V3BatchReport(IReadOnlyList<V3Report> Successes, IReadOnlyList<V3Report> Failures);
