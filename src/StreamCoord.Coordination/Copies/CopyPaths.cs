namespace StreamCoord.Coordination.Copies;

/// <summary>
/// Names the znodes that record the copies in progress. A copy is identified by the path of its znode, which has one child, a marker, for
/// each subtree that it holds. Pure.
/// </summary>
public static class CopyPaths
{
    private const string ImportPrefix = "/zookeeper/import:";
    private const string MirrorPrefix = "/zookeeper/mirror:";

    /// <summary>The znode of an import.</summary>
    public static string OfImport(Guid id) => $"{ImportPrefix}{id:N}";

    /// <summary>The znode of a mirror.</summary>
    public static string OfMirror(string name) => MirrorPrefix + name;

    internal static bool IsImport(ReadOnlySpan<char> path) => path.StartsWith(ImportPrefix);

    /// <summary>Whether a path is that of a copy or of a marker.</summary>
    internal static bool Contains(ReadOnlySpan<char> path) => IsImport(path) || path.StartsWith(MirrorPrefix);

    internal static string MarkerOf(string copy, string root) => $"{copy}/{Uri.EscapeDataString(root)}";

    /// <summary>The root of the subtree that a marker holds. Null for any other path.</summary>
    internal static string? RootOf(ReadOnlySpan<char> path) =>
        Contains(path) && path.Count('/') == 3 ? Uri.UnescapeDataString(ZNodePath.NameOf(path)) : null;

    /// <summary>The root that becomes visible when a visible transaction deletes this path, if any.</summary>
    internal static string? RootPublishedBy(ReadOnlySpan<char> path) => IsImport(path) ? RootOf(path) : null;

    /// <summary>Says why a path that a copy holds cannot be changed.</summary>
    internal static string Explain(string copy, string path) =>
        IsImport(copy)
            ? $"{path} is held by an import that is in progress or being undone. Retry when it has ended."
            : $"{path} is read-only, because the mirror '{copy[MirrorPrefix.Length..]}' copies it. Write to the source, or promote it.";
}
