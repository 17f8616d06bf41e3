using StreamCoord.Figures;

namespace StreamCoord.Problems;

/// <summary>The one list of what needs an operator, the most serious first. Checks no permissions. Thread-safe.</summary>
internal interface IClusterProblems
{
    /// <summary>What this silo knows without asking another.</summary>
    IReadOnlyList<ClusterProblem> ListOwn();

    /// <summary>The problems of the whole cluster. If the silos do not report soon, that is listed in place of theirs.</summary>
    Task<IReadOnlyList<ClusterProblem>> ListAsync();

    /// <summary>The same, for a caller that has a snapshot.</summary>
    IReadOnlyList<ClusterProblem> List(ClusterSnapshot snapshot);
}
