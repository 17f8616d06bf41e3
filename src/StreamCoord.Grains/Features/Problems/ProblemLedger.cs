using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>Remembers since when each problem has been seen without a break, and joins the lists of silos. Pure; not thread-safe.</summary>
internal sealed class ProblemLedger
{
    // Not by message, because a message can have a number that changes.
    private Dictionary<(string Kind, string Subject), long> _sinceMs = [];

    /// <summary>Lists a problem that several silos report once, with its greatest age. Critical ones come first.</summary>
    public static IReadOnlyList<ClusterProblem> Join(IEnumerable<ClusterProblem> all) =>
        [
            .. all.GroupBy(
                    problem => problem.Message,
                    (_, same) => same.MaxBy(problem => problem.Kind.IsCritical)! with { AgeMs = same.Max(problem => problem.AgeMs) }
                )
                .OrderByDescending(problem => problem.Kind.IsCritical)
                .ThenBy(problem => problem.Kind.Name, StringComparer.Ordinal)
                .ThenBy(problem => problem.Subject, StringComparer.Ordinal),
        ];

    /// <summary>Gives each problem that has no age the time since it was first seen, and forgets all others.</summary>
    public IReadOnlyList<ClusterProblem> Date(IReadOnlyList<ClusterProblem> current, long nowMs)
    {
        _sinceMs = current.Select(KeyOf).Distinct().ToDictionary(key => key, key => _sinceMs.GetValueOrDefault(key, nowMs));
        return Join(current.Select(problem => problem with { AgeMs = problem.AgeMs ?? nowMs - _sinceMs[KeyOf(problem)] }));
    }

    private static (string, string) KeyOf(ClusterProblem problem) => (problem.Kind.Name, problem.Subject);
}
