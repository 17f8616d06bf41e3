namespace StreamCoord.Api.Models;

/// <summary>The state of the cluster at a glance.</summary>
/// <param name="Problems">What needs attention, the most serious first.</param>
/// <param name="SizeBytes">The size of one replica of every partition.</param>
public sealed record Overview(IReadOnlyList<Problem> Problems, int Topics, int Groups, long SizeBytes, Rates Rates);

/// <summary>Something that needs an operator's attention.</summary>
/// <param name="Message">One sentence with the cause.</param>
public sealed record Problem(Subject Subject, string Message);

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
);

/// <summary>The progress of moving all replicas off a broker.</summary>
public sealed record DrainProgress(int BrokerId, int PartitionsLeft);

/// <summary>The built-in quorum.</summary>
public sealed record QuorumSummary(long Term, long CommitIndex, IReadOnlyList<QuorumMemberSummary> Members);

/// <summary>A voter or an observer.</summary>
public sealed record QuorumMemberSummary(int BrokerId, string Address, bool IsVoter, bool IsLeader, bool IsAlive);
