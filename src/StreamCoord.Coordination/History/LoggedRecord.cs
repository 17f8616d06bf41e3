namespace StreamCoord.Coordination.History;

/// <summary>A record of <c>__znodes</c>, with what its batch says about it.</summary>
public readonly ref struct LoggedRecord
{
    /// <summary>The key.</summary>
    public required ReadOnlySpan<byte> Key { get; init; }

    /// <summary>The value; empty for a tombstone.</summary>
    public required ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Its position in the log.</summary>
    public required Offset Offset { get; init; }

    /// <summary>The time of its transaction.</summary>
    public required long TimestampMs { get; init; }

    /// <summary>Its transaction. Null if the batch is compacted, or belongs to an unfinished import.</summary>
    public required Zxid? Zxid { get; init; }
}
