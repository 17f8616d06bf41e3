using System.Collections.Concurrent;
using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Lists the stored configurations that are not in force on this silo. One per silo; thread-safe.</summary>
internal sealed class ConfigProblems(ZNodeOptions options) : IProblemSource
{
    /// <summary>A reason quotes what a client has written.</summary>
    private const int ReasonCharsMax = 300;

    private readonly ConcurrentDictionary<string, ClusterProblem> _byPath = new();

    public IEnumerable<ClusterProblem> Problems => _byPath.Values;

    /// <summary>Records the result of reading a znode.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="subject">What it configures, with one of <see cref="SubjectKinds"/>.</param>
    /// <param name="config">What was read; <see cref="StoredConfig.None"/> if the znode is absent.</param>
    public void Report(string path, (string Kind, string Name) subject, StoredConfig config)
    {
        if (config.Problem is not { } problem)
        {
            _byPath.TryRemove(path, out _);
            return;
        }
        string znode = options.ServiceRoot.ToAbsolute(path);
        _byPath[path] = (KindOf(subject.Kind, config.IsIncomplete) with { HasNames = subject.Kind == SubjectKinds.Cluster }).Of(
            subject.Name,
            $"The settings in the znode {znode} are invalid: {Shorten(problem.Split(" Valid names:")[0])} {Shorten(config.Remedy)}",
            ForeignText.Command("znodes get", znode)
        );
    }

    private static string Shorten(string text) => text.Length > ReasonCharsMax ? $"{text[..ReasonCharsMax]}..." : text;

    private static ProblemKind KindOf(string subjectKind, bool isIncomplete) =>
        isIncomplete
            ? new(
                $"{subjectKind}-settings-unreadable",
                subjectKind,
                "Nothing is deleted under these settings, so disks can fill."
                    + (subjectKind == SubjectKinds.Group ? " A queue delivers no jobs." : ""),
                IsCritical: true
            )
            : new($"{subjectKind}-settings-ignored", subjectKind, "What was written has no effect.");
}
