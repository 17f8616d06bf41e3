namespace StreamCoord.Api.Models;

/// <summary>The balancer's settings and progress.</summary>
/// <param name="Mode">off, on-join or continuous.</param>
/// <param name="BytesPerSecond">The throttle per silo; 0 for none.</param>
/// <param name="Work">Lists the running moves. Its totals include those that have not started.</param>
public sealed record BalanceSummary(
    string Mode,
    bool IsPaused,
    long BytesPerSecond,
    IReadOnlyList<int> Maintenance,
    IReadOnlyList<int> Drained,
    BalanceWork Work,
    long? SecondsLeft
);

/// <summary>The first moves, and the totals of all.</summary>
/// <param name="Waiting">Why some or all moves are not planned yet.</param>
/// <param name="UnmetGoals">A sentence for each goal that cannot be met.</param>
public sealed record BalanceWork(
    IReadOnlyList<PartitionMove> Moves,
    int MovesLeft,
    long BytesLeft,
    string? Waiting,
    IReadOnlyList<string> UnmetGoals
);

/// <summary>A change of a partition's brokers. The first is the preferred leader.</summary>
public sealed record PartitionMove(
    string Topic,
    int Partition,
    IReadOnlyList<int> From,
    IReadOnlyList<int> To,
    string Reason,
    long BytesLeft
);
