namespace StreamCoord.Shares;

/// <summary>
/// The stored summary of a share partition. Every offset below End is finished, unless a page lists it. In data of early releases, the
/// properties in the body are zero.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareHead")]
public sealed record ShareHead(
    [property: Id(0)] long End,
    [property: Id(1)] long Retries = 0,
    [property: Id(2)] long Failures = 0,
    [property: Id(3)] bool IsArchiving = false
)
{
    /// <summary>No offset below this is unfinished.</summary>
    [Id(4)]
    public long Start { get; init; }

    /// <summary>The number of unfinished records below <see cref="End"/>.</summary>
    [Id(5)]
    public int Unfinished { get; init; }

    /// <inheritdoc cref="ShareProgress.Undated"/>
    [Id(6)]
    public int Undated { get; init; }

    /// <inheritdoc cref="ShareProgress.Completed"/>
    [Id(7)]
    public long Completed { get; init; }

    /// <inheritdoc cref="ShareProgress.Purged"/>
    [Id(8)]
    public long Purged { get; init; }

    /// <inheritdoc cref="ShareProgress.Dropped"/>
    [Id(9)]
    public long Dropped { get; init; }

    /// <inheritdoc cref="ShareProgress.Deleted"/>
    [Id(10)]
    public long Deleted { get; init; }

    /// <summary>When a record was last dropped, in milliseconds since 1970.</summary>
    [Id(11)]
    public long DroppedMs { get; init; }

    /// <summary>When an unfinished record was last found deleted, in milliseconds since 1970.</summary>
    [Id(12)]
    public long DeletedMs { get; init; }

    /// <summary>The epoch of the leader that stored this, which tells whether its offsets were used again. Null if unknown.</summary>
    [Id(13)]
    public LeaderEpoch? StoredIn { get; init; }
}

/// <summary>The state of a share partition, or a change of it. Pages are keyed by their number; a null page is deleted.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareSnapshot")]
public sealed record ShareSnapshot([property: Id(0)] ShareHead Head, [property: Id(1)] IReadOnlyDictionary<long, byte[]?> Pages)
{
    /// <summary>
    /// Offsets that were completed in a transaction. The state lists those that the pages may still have, including those of open
    /// transactions. A change lists those that they no longer have. Null for none.
    /// </summary>
    [Id(2)]
    public IReadOnlyList<long>? InTransactions { get; init; }
}
