using System.Runtime.CompilerServices;

namespace StreamCoord.Grains;

/// <summary>A record to produce. A call takes a copy, so its arrays can be reused at once.</summary>
/// <param name="Key">Records with the same key go to the same partition, and so keep their order. May be null.</param>
/// <param name="Value">The content. May be null.</param>
[GenerateSerializer, SuppressReferenceTracking, Alias("StreamCoord.TopicRecord")]
public sealed record TopicRecord([property: Id(0)] byte[]? Key, [property: Id(1)] byte[]? Value)
{
    /// <summary>Creates a record of UTF-8 text.</summary>
    [OverloadResolutionPriority(1)]
    public TopicRecord(string? key, string? value)
        : this(NullableText.Encode(key), NullableText.Encode(value)) { }

    /// <summary>Named values beside the content. Names may repeat.</summary>
    [Id(2)]
    public IReadOnlyList<TopicHeader>? Headers { get; init; }

    /// <summary>Its time in milliseconds since 1970; null for the silo's clock.</summary>
    [Id(3)]
    public long? TimestampMs { get; init; }

    /// <summary>The partition; null lets the key decide.</summary>
    [Id(4)]
    public int? Partition { get; init; }
}

/// <summary>A named value beside a record's content.</summary>
[GenerateSerializer, SuppressReferenceTracking, Alias("StreamCoord.TopicHeader")]
public sealed record TopicHeader([property: Id(0)] string Name, [property: Id(1)] byte[]? Value)
{
    /// <summary>Creates a header of UTF-8 text.</summary>
    [OverloadResolutionPriority(1)]
    public TopicHeader(string name, string? text)
        : this(name, NullableText.Encode(text)) { }

    /// <summary>The value as UTF-8 text, or null.</summary>
    public string? Text => NullableText.Decode(Value);
}

/// <summary>Where a record is stored.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.RecordPosition")]
public readonly record struct RecordPosition(
    [property: Id(0)] string Topic,
    [property: Id(1)] int Partition,
    [property: Id(2)] long Offset
);

/// <summary>A record that was consumed.</summary>
/// <param name="Offset">Its place in the partition. Offsets can have gaps.</param>
/// <param name="TimestampMs">Its time in milliseconds since 1970.</param>
/// <param name="Key">The key, or null.</param>
/// <param name="Value">The content, or null.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("StreamCoord.StoredRecord")]
public sealed record StoredRecord(
    [property: Id(0)] long Offset,
    [property: Id(1)] long TimestampMs,
    [property: Id(2)] byte[]? Key,
    [property: Id(3)] byte[]? Value
)
{
    /// <summary>The headers, in their order.</summary>
    [Id(4)]
    public IReadOnlyList<TopicHeader> Headers { get; init; } = [];

    /// <summary>The key as UTF-8 text, or null.</summary>
    public string? KeyText => NullableText.Decode(Key);

    /// <summary>The content as UTF-8 text, or null.</summary>
    public string? ValueText => NullableText.Decode(Value);
}
