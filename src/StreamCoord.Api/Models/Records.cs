using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The beginning of a key, a value or a znode's data.</summary>
/// <param name="SizeBytes">The full size.</param>
/// <param name="Text">Set if the bytes are UTF-8. A cut never splits a character.</param>
/// <param name="Base64">Set otherwise.</param>
public sealed record BytesPreview(long SizeBytes, bool IsCut, string? Text, byte[]? Base64)
{
    /// <summary>Set for a key or value with a schema that the caller may read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DecodedPreview? Decoded { get; init; }
}

/// <summary>The beginning of a key or value as JSON, and its schema.</summary>
/// <param name="Type">AVRO, JSON or PROTOBUF.</param>
public sealed record DecodedPreview(string Type, string Subject, int Version, int Id, string Json, bool IsCut);

/// <summary>A record header.</summary>
public sealed record HeaderPreview(string Name, BytesPreview? Value);

/// <summary>A record whose key, value and headers are cut to a limit.</summary>
public sealed record RecordPreview(
    string Topic,
    int Partition,
    long Offset,
    long Timestamp,
    BytesPreview? Key,
    BytesPreview? Value,
    IReadOnlyList<HeaderPreview> Headers
);

/// <summary>Records of several partitions, merged by time.</summary>
/// <param name="Next">The cursor of the next page; null after the last record.</param>
/// <param name="Written">The sum of the end offsets. Its growth counts the records that have arrived.</param>
public sealed record RecordList(IReadOnlyList<RecordPreview> Records, string? Next, long Written);

/// <summary>One record and its readers.</summary>
/// <param name="Groups">The groups that have committed an offset in its partition.</param>
public sealed record RecordDetail(RecordPreview Record, IReadOnlyList<GroupPosition> Groups);

/// <summary>A group's committed offset.</summary>
public sealed record GroupPosition(string Group, long CommittedOffset);

/// <summary>What a search has covered.</summary>
/// <param name="Searched">Records searched by this request.</param>
/// <param name="Remaining">Offsets left to search.</param>
/// <param name="Covered">A sentence that names the topic, partition and offset reached.</param>
/// <param name="Next">The cursor that continues after the hits sent so far; null when the search is complete.</param>
public sealed record SearchProgress(long Searched, long Remaining, string Covered, string? Next);

/// <summary>The outcome of copying records.</summary>
public sealed record CopyResult(long Copied);
