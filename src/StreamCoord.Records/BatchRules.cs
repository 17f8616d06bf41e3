namespace StreamCoord.Records;

/// <summary>A topic's validation rules for appended batches. Immutable; create it once per topic and set the time for each call.</summary>
public readonly record struct BatchRules
{
    /// <summary>The rules of a topic with default configurations.</summary>
    public BatchRules() { }

    /// <summary>The largest batch in bytes: the topic's <c>max.message.bytes</c>.</summary>
    public int BatchSizeBytesMax { get; init; } = 1_048_588;

    /// <summary>
    /// The maximum decompressed size of the records. The default, 64 MiB, far exceeds normal batches and still fits in memory.
    /// </summary>
    public int DecompressedBytesMax { get; init; } = BatchCompression.DecompressedBytesMaxDefault;

    /// <summary>True for a compacted topic: every record needs a key.</summary>
    public bool RequiresKey { get; init; }

    /// <summary>True if the topic uses producer timestamps, which must then be close to <see cref="NowMs"/>.</summary>
    public bool ChecksTimestamps { get; init; } = true;

    /// <summary>The leader's time in milliseconds since 1970.</summary>
    public long NowMs { get; init; }

    /// <summary>How much earlier than <see cref="NowMs"/> a timestamp may be, in milliseconds.</summary>
    public long TimestampBeforeMaxMs { get; init; } = long.MaxValue;

    /// <summary>How much later than <see cref="NowMs"/> a timestamp may be, in milliseconds.</summary>
    public long TimestampAfterMaxMs { get; init; } = long.MaxValue;

    /// <summary>False for a client whose protocol version is older than zstd.</summary>
    public bool AllowsZstd { get; init; } = true;

    /// <summary>True for coordinator writes, which may be markers or have a producer id without sequence numbers.</summary>
    public bool IsFromCoordinator { get; init; }

    /// <summary>A further rule for each valid record, or null.</summary>
    public IRecordFilter? Filter { get; init; }
}
