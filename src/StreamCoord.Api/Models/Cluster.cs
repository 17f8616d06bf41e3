namespace StreamCoord.Api.Models;

/// <summary>The state of the cluster at a glance.</summary>
/// <param name="Problems">What needs attention, the most serious first.</param>
/// <param name="SizeBytes">The size of one replica of every partition.</param>
public sealed record Overview(IReadOnlyList<Problem> Problems, int Topics, int Groups, long SizeBytes, Rates Rates)
{
    /// <summary>The partitions whose leader has not reported, and which the size therefore lacks.</summary>
    public int Unmeasured { get; init; }

    /// <summary>True while a coordinator is unavailable, so that the count of groups may be too low.</summary>
    public bool AreGroupsIncomplete { get; init; }
}

/// <summary>Something that needs an operator's attention.</summary>
/// <param name="Message">What has happened.</param>
public sealed record Problem(Subject Subject, string Message)
{
    /// <summary>
    /// A name that stays the same, such as mirror-blocked. Null for an entry that counts the problems that are not shown.
    /// </summary>
    public string? Kind { get; init; }

    /// <summary>Whether clients fail or data is being lost.</summary>
    public bool IsCritical { get; init; }

    /// <summary>What it means for clients or for the data.</summary>
    public string? Effect { get; init; }

    /// <summary>The command that mends it or shows more.</summary>
    public string? Command { get; init; }

    /// <summary>How long it has lasted; null if that is unknown.</summary>
    public long? AgeSeconds { get; init; }

    /// <summary>All of it on one line.</summary>
    public string Describe() =>
        string.Join(
            ' ',
            new[]
            {
                Message,
                Effect,
                Command is null ? null : $"Run '{Command}'.",
                AgeSeconds is null ? null : $"It has lasted {Amounts.Duration(AgeSeconds.Value)}.",
            }.OfType<string>()
        );
}

/// <summary>A broker that is running or has replicas.</summary>
public sealed record BrokerSummary(
    int Id,
    bool IsAlive,
    bool IsController,
    string? Address,
    string? Rack,
    int Leaders,
    int Replicas,
    int ReplicasOutOfSync,
    long? DiskFreeBytes,
    long? DiskTotalBytes
)
{
    /// <summary>The version of StreamCoord that it runs; null if it is down.</summary>
    public string? Version { get; init; }

    /// <summary>True if it is listed as alive but has not responded, so that its state is unknown.</summary>
    public bool IsSilent { get; init; }
}

/// <summary>The progress of moving all replicas off a broker.</summary>
public sealed record DrainProgress(int BrokerId, int PartitionsLeft);

/// <summary>The built-in quorum.</summary>
public sealed record QuorumSummary(long Term, long CommitIndex, IReadOnlyList<QuorumMemberSummary> Members);

/// <summary>A voter or an observer.</summary>
public sealed record QuorumMemberSummary(int BrokerId, string Address, bool IsVoter, bool IsLeader, bool IsAlive)
{
    /// <summary>True if it is alive but cannot write to its disk, so that it does not vote.</summary>
    public bool IsDiskFailing { get; init; }
}

/// <summary>Whether a broker can be stopped now.</summary>
/// <param name="Obstacles">What would stop working, but need not: wait until it is empty.</param>
/// <param name="Warnings">What stops working whenever this broker is down, because it has too few replicas or voters.</param>
public sealed record StopSafety(int BrokerId, bool IsSafe, IReadOnlyList<string> Obstacles, IReadOnlyList<string> Warnings)
{
    /// <summary>Returns the verdict and its reasons, for people.</summary>
    public IReadOnlyList<string> Describe() =>
        [
            !IsSafe ? $"Broker {BrokerId} is not safe to stop yet."
            : Warnings.Count > 0 ? $"Broker {BrokerId} is as safe to stop as it can be. Waiting does not change this:"
            : $"Broker {BrokerId} is safe to stop.",
            .. Obstacles,
            .. Warnings,
        ];
}

/// <summary>What a bug report needs from one silo.</summary>
/// <param name="Platform">The runtime and the operating system.</param>
/// <param name="Options">The options that are set, with secrets left out.</param>
/// <param name="Log">The latest lines of its log, oldest first.</param>
public sealed record SiloDiagnostics(
    int BrokerId,
    string Version,
    string Platform,
    IReadOnlyDictionary<string, string> Options,
    IReadOnlyList<string> Log
);
