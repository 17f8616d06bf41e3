namespace StreamCoord.Partitions;

/// <summary>
/// Selects records of one key. Without further properties it selects all of them, oldest first. Tombstones count as records.
/// </summary>
/// <param name="Key">The key, which may be empty.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeyQuery")]
public sealed record KeyQuery([property: Id(0)] ReadOnlyMemory<byte> Key)
{
    /// <summary>The most records that one result has.</summary>
    public const int RecordsLimit = 10_000;

    /// <summary>Whether the records are searched and returned in descending offset order.</summary>
    [Id(1)]
    public bool IsNewestFirst { get; init; }

    /// <summary>The offset at which the search starts, inclusive; null for the start or the end of the log.</summary>
    [Id(2)]
    public Offset? From { get; init; }

    /// <summary>If set, only records with this timestamp or an earlier one are selected. Milliseconds since 1970.</summary>
    [Id(3)]
    public long? AtMs { get; init; }

    /// <summary>The most records to return; 0 for <see cref="RecordsLimit"/>.</summary>
    [Id(4)]
    public int RecordsMax { get; init; }

    /// <summary>Whether records of open and aborted transactions are selected too, as in an uncommitted fetch.</summary>
    [Id(5)]
    public bool IncludesUncommitted { get; init; }

    /// <summary>Selects a key's last record, or the last one with a timestamp up to <paramref name="atMs"/>.</summary>
    public static KeyQuery Latest(ReadOnlyMemory<byte> key, long? atMs = null) =>
        new(key)
        {
            IsNewestFirst = true,
            RecordsMax = 1,
            AtMs = atMs,
        };
}

/// <summary>What a <see cref="KeyQuery"/> found.</summary>
/// <param name="Batches">One uncompressed v2 batch for each record, with its offset, timestamp and headers, in the query's order.</param>
/// <param name="Resume">
/// Null if there are no more records. Otherwise, the <see cref="KeyQuery.From"/> with which to continue. The work of one call is bounded,
/// so it can be set although the result has fewer records than were requested, or none.
/// </param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeyResult")]
public sealed record KeyResult([property: Id(0)] ReadOnlyMemory<byte> Batches, [property: Id(1)] Offset? Resume)
{
    /// <summary>The topic that was read.</summary>
    [Id(2)]
    public TopicId? TopicId { get; init; }
}

/// <summary>A request for the records of some keys in one partition.</summary>
/// <param name="Queries">At most <see cref="QueriesLimit"/> queries.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeysRequest")]
public sealed record KeysRequest([property: Id(0)] IReadOnlyList<KeyQuery> Queries)
{
    /// <summary>The most queries in one request.</summary>
    public const int QueriesLimit = 1_000;

    /// <summary>A reply takes no further record once it has this many bytes.</summary>
    public const int ReplyBytesLimit = 1_024 * 1_024;

    /// <summary>
    /// The partition that is about to create the keys, or null. The reply then also covers writes in flight, or is a retriable error.
    /// </summary>
    [Id(1)]
    internal int? Claimant { get; init; }
}

/// <summary>The response to a <see cref="KeysRequest"/>.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.InvalidRequest"/> if the topic has no key index. <see cref="ErrorCode.OffsetNotAvailable"/>, which is retriable,
/// while the index is being built. <see cref="ErrorCode.CorruptMessage"/> if the log is damaged where the answer may be.
/// </param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Results">One result for each query, in their order; empty on failure.</param>
/// <param name="HighWatermark">The results come from the records below this offset.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeysReply")]
public sealed record KeysReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<KeyResult> Results,
    [property: Id(3)] Offset HighWatermark
)
{
    /// <summary>Creates an error response.</summary>
    public static KeysReply Refused(ErrorCode error, string message) => new(error, message, [], Offset.None);
}

/// <summary>The state of the leader's key index.</summary>
/// <param name="Error"><see cref="ErrorCode.InvalidRequest"/> if the topic has no key index.</param>
/// <param name="Message">The error message. Without an error, why the index cannot be completed, or null.</param>
/// <param name="LagOffsets">The number of offsets that are not indexed yet; 0 when the index is ready.</param>
/// <param name="Entries">The number of indexed records, including deleted ones that the index has not dropped yet.</param>
/// <param name="SizeBytes">The size of its files.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.KeyIndexDescription")]
public sealed record KeyIndexDescription(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] long LagOffsets,
    [property: Id(3)] long Entries,
    [property: Id(4)] long SizeBytes
)
{
    /// <summary>Creates an error response.</summary>
    public static KeyIndexDescription Refused(ErrorCode error, string message) => new(error, message, 0, 0, 0);
}
