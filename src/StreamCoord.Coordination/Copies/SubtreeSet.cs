namespace StreamCoord.Coordination.Copies;

/// <summary>A set of subtrees, each given by its root, which is not the tree's. Not thread-safe.</summary>
public sealed class SubtreeSet(params IEnumerable<string> roots)
{
    private readonly HashSet<string> _roots = [.. roots];

    /// <summary>The roots, unordered.</summary>
    public IReadOnlySet<string> Roots => _roots;

    /// <summary>Adds a subtree.</summary>
    public void Add(string root) => _roots.Add(root);

    /// <summary>Removes a subtree.</summary>
    public void Remove(string root) => _roots.Remove(root);

    /// <summary>Whether a path is a root or is below one.</summary>
    public bool Covers(ReadOnlySpan<char> path)
    {
        for (; _roots.Count > 0 && path.Length > 1; path = ZNodePath.ParentOf(path))
        {
            if (_roots.GetAlternateLookup<ReadOnlySpan<char>>().Contains(path))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Whether a subtree has a path in common with these.</summary>
    public bool Overlaps(string root) => Covers(root) || _roots.Any(own => ZNodePath.IsBelow(own, root));
}
