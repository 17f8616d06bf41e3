namespace StreamCoord.Shares;

/// <summary>The stored summary of a share partition. Every offset below End is finished, unless a page lists it.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareHead")]
public sealed record ShareHead(
    [property: Id(0)] long End,
    [property: Id(1)] long Retries = 0,
    [property: Id(2)] long Failures = 0,
    [property: Id(3)] bool IsArchiving = false
);

/// <summary>The state of a share partition, or a change of it. Pages are keyed by their number; a null page is deleted.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ShareSnapshot")]
public sealed record ShareSnapshot([property: Id(0)] ShareHead Head, [property: Id(1)] IReadOnlyDictionary<long, byte[]?> Pages);
