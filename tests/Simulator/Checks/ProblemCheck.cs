using StreamCoord.Problems;

namespace StreamCoord.Simulator.Checks;

/// <summary>The list of problems must explain every client that is stuck, and must end with the faults. This needs no model.</summary>
internal sealed class ProblemCheck(Cluster cluster)
{
    /// <summary>Describes a silo that has not started, or lists something critical or a missing replica. Null if there is none.</summary>
    public string? FindUnhealthy() =>
        cluster
            .Machines.Where(machine => !machine.IsAway)
            .Select(machine =>
                machine.Silo is not { IsStopping: false, Process.HasStarted: true } silo ? $"{machine} has not started."
                : silo.Get<IClusterProblems>().ListOwn().FirstOrDefault(IsSerious) is { } problem ? $"{machine} lists: {problem.Message}"
                : null
            )
            .FirstOrDefault(found => found is not null);

    /// <summary>An operator may ask any silo that runs, and is called only for a critical problem.</summary>
    public async Task<string?> FindUnexplainedAsync()
    {
        foreach (SimulatedSilo silo in cluster.Serving)
        {
            Task<IReadOnlyList<ClusterProblem>> listing = silo.Get<IClusterProblems>().ListAsync();
            await Task.WhenAny(listing, cluster.World.DelayAsync(5_000));
            IReadOnlyList<ClusterProblem> listed = listing.IsCompleted ? await listing : [];
            if (silo.Process.IsAlive && !listed.Any(problem => problem.Kind.IsCritical))
            {
                IEnumerable<string> kinds = listed.Select(problem => problem.Kind.Name).Distinct();
                return $"{silo.Machine} lists nothing critical: [{string.Join(", ", kinds)}].";
            }
        }
        return null;
    }

    // A client that leaks groups is rightly reported, also on a healthy cluster.
    private bool IsSerious(ClusterProblem problem) =>
        !(cluster.Setup.HasFewGroups && problem.Kind.Name == "client-limit")
        && problem.Kind is { IsCritical: true } or { Name: "broker-down" or "topic-under-replicated" };
}
