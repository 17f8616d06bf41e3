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

    /// <summary>Set instead of <see cref="Decoded"/> with <c>decode=readable</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReadablePreview? Readable { get; init; }
}

/// <summary>The beginning of a key or value as people read it. Importing the whole text in its format gives the same value.</summary>
/// <param name="Format">One of <see cref="Formats"/>.</param>
/// <param name="Problem">Why it is not shown with its schema or in the requested format.</param>
public sealed record ReadablePreview(string Format, string Text, bool IsCut, SchemaUse? Schema, string? Problem)
{
    /// <summary>True if the bytes have Protobuf fields that their schema does not declare. The text lacks them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OmitsFields { get; init; }

    /// <summary>The formats in which keys and values can be read and written.</summary>
    public static IReadOnlyList<string> Formats { get; } = ["text", "json", "hex", "int32", "int64", "uuid", "schema"];
}

/// <summary>The schema of a key or value.</summary>
/// <param name="Message">The Protobuf message; null for other types.</param>
public sealed record SchemaUse(string Type, string Subject, int Version, int Id, string? Message);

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
)
{
    /// <summary>One of <see cref="TransactionMarks"/>; null if the record is committed, or in no transaction.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Transaction { get; init; }
}

/// <summary>Why a <c>read_committed</c> consumer does not get a record of a transaction.</summary>
public static class TransactionMarks
{
    /// <summary>Its transaction was aborted.</summary>
    public const string Aborted = "aborted";

    /// <summary>Its transaction, or an earlier one in its partition, is still open. It may turn out to be aborted.</summary>
    public const string Pending = "pending";

    /// <summary>The value of the parameter <c>isolation</c> that requests such records.</summary>
    public const string Isolation = "read_uncommitted";
}

/// <summary>Records of several partitions, merged by time.</summary>
/// <param name="Next">The cursor of the next page; null after the last record.</param>
/// <param name="Written">The sum of the end offsets. Its growth counts the records that have arrived.</param>
public sealed record RecordList(IReadOnlyList<RecordPreview> Records, string? Next, long Written)
{
    /// <summary>The offsets that are not listed because they follow the first record of an open transaction.</summary>
    public long Withheld { get; init; }
}

/// <summary>One record and its readers.</summary>
/// <param name="Groups">The groups that have committed an offset in its partition.</param>
public sealed record RecordDetail(RecordPreview Record, IReadOnlyList<GroupPosition> Groups)
{
    /// <summary>True while a coordinator is unavailable, so that groups may be missing.</summary>
    public bool AreGroupsIncomplete { get; init; }
}

/// <summary>A group's committed offset.</summary>
public sealed record GroupPosition(string Group, long CommittedOffset);

/// <summary>What a search has covered.</summary>
/// <param name="Searched">Records searched by this request.</param>
/// <param name="Remaining">Offsets left to search.</param>
/// <param name="Covered">A sentence that names the topic, partition and offset reached.</param>
/// <param name="Next">The cursor that continues after the hits sent so far; null when the search is complete.</param>
public sealed record SearchProgress(long Searched, long Remaining, string Covered, string? Next)
{
    /// <summary>The response header with which an export says that it leaves out records that might match.</summary>
    public const string OmissionHeader = "StreamCoord-Omitted";

    /// <summary>Whether records that might match were left out. <see cref="Warnings"/> says which.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The offsets that a key index has ruled out without reading them. They count as searched records.</summary>
    public long Skipped { get; init; }

    /// <summary>The records that might have matched, but could not be decoded.</summary>
    public long Undecoded { get; init; }

    /// <summary>Why records may have been missed.</summary>
    public IReadOnlyList<string> Warnings
    {
        get => field ?? [];
        init;
    }
}

/// <summary>The outcome of copying records.</summary>
public sealed record CopyResult(long Copied)
{
    /// <summary>The records that might have matched, but could not be decoded.</summary>
    public long Undecoded { get; init; }

    /// <summary>Why records may have been missed.</summary>
    public IReadOnlyList<string> Warnings
    {
        get => field ?? [];
        init;
    }
}
