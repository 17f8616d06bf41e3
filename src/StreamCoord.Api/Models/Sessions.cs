namespace StreamCoord.Api.Models;

/// <summary>A live session.</summary>
/// <param name="EphemeralPaths">At most 20 of them.</param>
/// <param name="IsService">True for the session of a broker, which cannot be ended.</param>
public sealed record SessionSummary(
    string Id,
    string? Address,
    int? Broker,
    int TimeoutMs,
    int Ephemerals,
    IReadOnlyList<string> EphemeralPaths,
    bool IsService
);

/// <summary>A lock, semaphore or election of kazoo, Curator or the C# client.</summary>
/// <param name="Waiters">The first 20, in order.</param>
public sealed record LockSummary(
    string Path,
    string Recipe,
    IReadOnlyList<Contender> Holders,
    IReadOnlyList<Contender> Waiters,
    int Waiting
);

/// <summary>A client that holds or waits for a lock.</summary>
/// <param name="Identifier">The data of its znode.</param>
public sealed record Contender(string Session, string? Address, string? Identifier, long Since);
