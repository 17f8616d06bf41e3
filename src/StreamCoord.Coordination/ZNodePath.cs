using System.Globalization;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination;

/// <summary>Validates and splits znode paths by ZooKeeper's rules. Thread-safe.</summary>
public static class ZNodePath
{
    /// <summary>The root, the only path that ends with a slash.</summary>
    public const string Root = "/";

    /// <summary>The parent of the system znodes.</summary>
    public const string ZooKeeper = "/zookeeper";

    /// <summary>The parent of the quota znodes.</summary>
    public const string Quota = "/zookeeper/quota";

    /// <summary>Returns an error message, or null if the path is valid.</summary>
    /// <remarks>As in ZooKeeper, each UTF-16 code unit is checked separately, so surrogate pairs such as emoji are rejected.</remarks>
    public static string? Check(string path)
    {
        if (path.Length == 0)
        {
            return "The path is empty.";
        }
        if (path[0] != '/')
        {
            return "The path must start with '/'.";
        }
        if (path.Length == 1)
        {
            return null;
        }
        if (path[^1] == '/')
        {
            return "The path must not end with '/'.";
        }
        int segmentStart = 1;
        for (int i = 1; i <= path.Length; i++)
        {
            if (i == path.Length || path[i] == '/')
            {
                if (SegmentProblem(path.AsSpan(segmentStart, i - segmentStart)) is { } problem)
                {
                    return problem;
                }
                segmentStart = i + 1;
            }
            else if (!IsAllowed(path[i]))
            {
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"The path has the character U+{(int)path[i]:X4} at index {i}, which is not allowed."
                );
            }
        }
        return null;
    }

    /// <summary>The path of the parent; empty for the root, which has none. The path must be legal.</summary>
    public static ReadOnlySpan<char> ParentOf(ReadOnlySpan<char> path)
    {
        int slash = path.LastIndexOf('/');
        return slash > 0 ? path[..slash]
            : path.Length > 1 ? path[..1]
            : [];
    }

    /// <summary>The last segment; empty for the root. The path must be legal.</summary>
    public static ReadOnlySpan<char> NameOf(ReadOnlySpan<char> path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>Whether a path is that of a descendant. Both paths must be legal.</summary>
    public static bool IsBelow(ReadOnlySpan<char> path, ReadOnlySpan<char> ancestor) =>
        path.Length > ancestor.Length && path.StartsWith(ancestor) && (ancestor.Length == 1 || path[ancestor.Length] == '/');

    /// <summary>The ancestors below the root, topmost first. The path must be legal.</summary>
    public static IEnumerable<string> AncestorsOf(string path) =>
        Enumerable.Range(1, path.Length - 1).Where(i => path[i] == '/').Select(i => path[..i]);

    /// <summary>Appends a sequence number, zero-padded to ten characters including any minus sign, as in Java.</summary>
    public static string AppendSequence(string path, int n) =>
        n >= 0
            ? string.Create(CultureInfo.InvariantCulture, $"{path}{n:D10}")
            : string.Create(CultureInfo.InvariantCulture, $"{path}-{-(long)n:D9}");

    /// <summary>True for the four znodes that can never be deleted.</summary>
    public static bool IsReserved(string path) => path is Root or ZooKeeper or Quota or ServerConfiguration.Path;

    private static string? SegmentProblem(ReadOnlySpan<char> segment) =>
        segment switch
        {
            "" => "The path has an empty segment.",
            "." or ".." => "The path must not have a '.' or '..' segment.",
            _ => null,
        };

    private static bool IsAllowed(char c) => c is >= '\u0020' and <= '\u007e' or >= '\u00a0' and <= '\ud7ff' or >= '\uf900' and <= '\uffef';
}
