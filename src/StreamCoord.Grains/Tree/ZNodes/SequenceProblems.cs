using System.Globalization;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Reports the znodes that are about to run out of sequence numbers. Thread-safe.</summary>
internal sealed class SequenceProblems(TreeFeed feed) : IProblemSource
{
    private const int ListedMax = 10;

    private static readonly ProblemKind Ending = new(
        "znode-sequence-ending",
        SubjectKinds.ZNode,
        "Without numbers, it refuses sequential children, so its lock or queue stops."
    );

    public IEnumerable<ClusterProblem> Problems
    {
        get
        {
            if (!feed.Loaded.IsCompletedSuccessfully)
            {
                return [];
            }
            lock (feed.Tree.Gate)
            {
                return [.. feed.Tree.FindEndingSequences().OrderBy(each => each.Left).Take(ListedMax).Select(Describe)];
            }
        }
    }

    private static ClusterProblem Describe((string Path, long Left) znode) =>
        Ending.Of(
            znode.Path,
            string.Create(CultureInfo.InvariantCulture, $"{znode.Path} has {znode.Left / 1_000_000:N0} million sequence numbers left. ")
                + "To start again at 0, stop its clients, delete it and create it again."
        );
}
