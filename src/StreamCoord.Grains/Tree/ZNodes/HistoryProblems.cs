using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Reports that the znodes' history is shorter than its option says, because it has reached its size limit. Thread-safe.</summary>
internal sealed class HistoryProblems(TreeLog log, ZNodeOptions options, TimeProvider time) : IProblemSource
{
    private static readonly ProblemKind Short = new(
        "znode-history-short",
        SubjectKinds.Cluster,
        "Older deletions cannot be undone, and streams cannot resume from before."
    );

    public IEnumerable<ClusterProblem> Problems =>
        log.HistoryCutMs is { } cutMs && time.Read().AgeMs(cutMs) < options.HistoryMs
            ?
            [
                Short.Of(
                    "",
                    "The history of znodes has exceeded ZNodes:HistoryBytes, so it is shorter than ZNodes:HistoryMs. "
                        + "Raise the first option, or lower the second."
                ),
            ]
            : [];
}
