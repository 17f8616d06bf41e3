using StreamCoord.Conformance.Tests.Operations;

namespace StreamCoord.Conformance.Tests.Comparison;

/// <summary>
/// Compares the silo's reply with ZooKeeper's. Zxids are compared by order, sessions by client, and timestamps by presence. Not
/// thread-safe.
/// </summary>
internal sealed class ReplyComparison
{
    private readonly Dictionary<long, long> _sessions = new() { [0] = 0 };

    /// <summary>The zxids seen so far from both services.</summary>
    public ZxidOrder Zxids { get; } = new();

    /// <summary>Records that two sessions correspond.</summary>
    public void AddSession(long reference, long ours) => _sessions[reference] = ours;

    /// <summary>Describes the difference, or returns null.</summary>
    public string? Compare(TreeOperation operation, TreeReply reference, TreeReply ours)
    {
        if (operation.Kind == "open" && ours.IsOk)
        {
            AddSession(reference.Session, ours.Session);
            return null;
        }
        return IsKnownDifference(operation, reference, ours) ? null : CompareParts(reference, ours);
    }

    /// <summary>Recognizes intentional differences.</summary>
    private static bool IsKnownDifference(TreeOperation operation, TreeReply reference, TreeReply ours)
    {
        // The gateway rejects an invalid path before looking up the znode or its parent. ZooKeeper does the lookup first.
        bool isBadPath = operation.Kind != "multi" && reference.Error == "NoNode" && ours.Error == "BadArguments" && operation.HasBadPath;

        // Since 3.8.4 and 3.9.2, exists requires read permission.
        bool isHidden = operation.Kind == "exists" && reference.IsOk && ours.Error == "NoAuth";
        return isBadPath || isHidden;
    }

    private string? CompareParts(TreeReply reference, TreeReply ours)
    {
        if (reference.Error != ours.Error)
        {
            return $"{reference.Error} here, {ours.Error} there";
        }
        if (!reference.IsOk && reference.Results is null)
        {
            return null;
        }
        return Different("path", reference.Path, reference.Path is null ? null : ours.Path)
            ?? Different("data", reference.Data, ours.Data)
            ?? DifferentList("children", reference.Children, ours.Children)
            ?? DifferentList("acl", reference.Acl, ours.Acl)
            ?? CompareStats(reference.Stat, ours.Stat)
            ?? CompareResults(reference.Results, ours.Results);
    }

    private string? CompareResults(IReadOnlyList<TreeReply>? reference, IReadOnlyList<TreeReply>? ours)
    {
        if (reference?.Count != ours?.Count)
        {
            return $"{reference?.Count} results here, {ours?.Count} there";
        }
        for (int i = 0; i < reference?.Count; i++)
        {
            if (CompareParts(reference[i], ours![i]) is { } difference)
            {
                return $"result {i}: {difference}";
            }
        }
        return null;
    }

    private string? CompareStats(TreeStat? reference, TreeStat? ours)
    {
        if (reference is null || ours is null)
        {
            // In a multi, ZooKeeper returns a Stat for fewer operations than the silo does.
            return reference is null ? null : "a stat here, none there";
        }
        Zxids.Add(reference.Czxid, ours.Czxid);
        Zxids.Add(reference.Mzxid, ours.Mzxid);
        Zxids.Add(reference.Pzxid, ours.Pzxid);
        if (!_sessions.TryGetValue(reference.EphemeralOwner, out long owner) || owner != ours.EphemeralOwner)
        {
            return $"another ephemeral owner: 0x{reference.EphemeralOwner:x} here, 0x{ours.EphemeralOwner:x} there";
        }
        return Different("a ctime", reference.Ctime == 0, ours.Ctime == 0)
            ?? Different("a mtime", reference.Mtime == 0, ours.Mtime == 0)
            ?? Different("version", reference.Version, ours.Version)
            ?? Different("cversion", reference.Cversion, ours.Cversion)
            ?? Different("aversion", reference.Aversion, ours.Aversion)
            ?? Different("data length", reference.DataLength, ours.DataLength)
            ?? Different("number of children", reference.NumChildren, ours.NumChildren);
    }

    private static string? Different<T>(string what, T reference, T ours) =>
        EqualityComparer<T>.Default.Equals(reference, ours) ? null : $"{what}: {reference} here, {ours} there";

    private static string? DifferentList(string what, IReadOnlyList<string>? reference, IReadOnlyList<string>? ours) =>
        Different(what, string.Join(' ', reference ?? []), string.Join(' ', ours ?? []));
}
