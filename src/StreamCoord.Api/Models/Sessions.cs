using System.Text.Json.Serialization;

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

/// <summary>A session to open. The silo clamps the timeout.</summary>
public sealed record SessionCreation(int TimeoutMs = 30_000);

/// <summary>A new session.</summary>
/// <param name="Password">The value of the header X-Session-Password.</param>
public sealed record OpenedSession(string Id, string Password, int TimeoutMs);

/// <summary>A live session. The response to a heartbeat does not list its znodes.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record SessionState(string Id, int TimeoutMs, IReadOnlyList<string>? Ephemerals);

/// <summary>A lock that a session holds.</summary>
/// <param name="Znode">The holder's znode.</param>
/// <param name="FencingToken">Greater than that of every earlier holder.</param>
public sealed record HeldLock(string Path, string Znode, long FencingToken);
