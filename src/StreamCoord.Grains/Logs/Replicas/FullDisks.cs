using System.Collections.Concurrent;

namespace StreamCoord.Grains.Replicas;

/// <summary>The other nodes that have reported a full or failing disk. A report expires unless it is repeated. Thread-safe.</summary>
internal sealed class FullDisks(MonotonicClock clock)
{
    /// <summary>How often a node repeats its report.</summary>
    public const int ReportIntervalMs = 5_000;

    private readonly ConcurrentDictionary<NodeId, (string Problem, long UntilMs)> _reports = new();

    /// <summary>A sentence for each node.</summary>
    public IEnumerable<string> Problems =>
        _reports.Where(report => Contains(report.Key)).OrderBy(report => report.Key.Value).Select(report => report.Value.Problem);

    /// <summary>True if a node's disk is full or fails writes.</summary>
    public bool Contains(NodeId node) => _reports.TryGetValue(node, out (string, long UntilMs) report) && clock.NowMs < report.UntilMs;

    /// <summary>Stores a node's report. The problem is null once its disk accepts records again.</summary>
    public void Report(NodeId node, string? problem) =>
        _reports[node] = problem is null ? ("", long.MinValue) : (problem, clock.NowMs + 3 * ReportIntervalMs);
}
