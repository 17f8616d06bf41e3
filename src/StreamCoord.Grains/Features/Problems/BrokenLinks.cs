using StreamCoord.Events;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>The problem of two silos that reach each other only through a third (ADR 0054). Pure.</summary>
internal static class BrokenLinks
{
    private static readonly ProblemKind Kind = new(
        "link-broken",
        SubjectKinds.Broker,
        "Their traffic passes through a third silo, which is slower and fails with that silo."
    );

    public static ClusterProblem Describe(string from, string to) =>
        Kind.Of(from, $"Broker {from} cannot connect to broker {to}. Check the network and the firewalls between them.", "cluster status");

    /// <summary>Whether either of two brokers reports the link between them.</summary>
    public static bool IsListed(IEnumerable<ClusterProblem> problems, NodeId one, NodeId other)
    {
        string[] reports = [Describe($"{one}", $"{other}").Message, Describe($"{other}", $"{one}").Message];
        return problems.Any(problem => reports.Contains(problem.Message));
    }
}
