using StreamCoord.Api;

namespace StreamCoord.Cli.Http;

/// <summary>Selects the records to read.</summary>
/// <param name="Topics">The topics.</param>
/// <param name="Group">The consumer group, or null.</param>
/// <param name="Partition">One partition only; null for all.</param>
/// <param name="From">
/// The start: earliest, latest, an offset, a time, or -N for the last N records of each partition. A group's committed offsets take
/// precedence.
/// </param>
/// <param name="ToEnd">Whether to stop at the end offset that each partition has when reading of it starts.</param>
/// <param name="Decoding">How to decode keys and values.</param>
/// <param name="Isolation">The isolation level; null for committed records.</param>
internal sealed record RecordSourceOptions(
    IReadOnlyList<string> Topics,
    string? Group,
    int? Partition,
    string From,
    bool ToEnd,
    Decoding Decoding,
    string? Isolation
);
