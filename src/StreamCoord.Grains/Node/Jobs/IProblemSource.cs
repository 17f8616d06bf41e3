using StreamCoord.Figures;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Jobs;

/// <summary>
/// How a capability reports its problems, which the console, the tool, the health check and the metrics then list. Both members are called
/// often and from any thread, so they only read memory.
/// </summary>
internal interface IProblemSource
{
    /// <summary>What this silo knows by itself. Other silos may report the same problem.</summary>
    IEnumerable<ClusterProblem> Problems => [];

    /// <summary>What only the figures of all silos show. The source gives these their age.</summary>
    IEnumerable<ClusterProblem> FindProblems(ClusterSnapshot snapshot) => [];
}
