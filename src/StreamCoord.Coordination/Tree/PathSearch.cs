using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>Finds paths that contain a text, in steps short enough not to delay writes. Each call needs the tree's lock.</summary>
public sealed class PathSearch(ZNodeTree tree, ZNodeCaller caller, string below, string text, int countMax)
{
    private const int StepSlots = 4_096;

    private readonly string _prefix = below.TrimEnd('/') + '/';
    private readonly char[] _buffer = new char[1_024];
    private readonly List<string> _found = [];
    private int _slot;

    /// <summary>The paths found so far.</summary>
    public IReadOnlyList<string> Found => _found;

    /// <summary>Returns whether the caller may list all existing ancestors of a path.</summary>
    public static bool MaySee(ZNodeTree tree, ZNodeCaller caller, ReadOnlySpan<char> path)
    {
        if (tree.Holds.Hides(path) || tree.Guard?.Hides(caller, path) == true)
        {
            return false;
        }
        ZNode? ancestor = null;
        while (ancestor is null && path.Length > 1)
        {
            path = ZNodePath.ParentOf(path);
            ancestor = tree.Find(path);
        }

        while (ancestor is not null && tree.Subtrees.Allows(ancestor.Acl, ZNodePermissions.Read, caller.Identities, path))
        {
            ancestor = ancestor.Parent;
        }

        return ancestor is null;
    }

    /// <summary>Searches the next znodes. Returns false when the search is complete.</summary>
    public bool Step()
    {
        for (int end = Math.Min(tree.Slots.End, _slot + StepSlots); _slot < end && _found.Count < countMax; _slot++)
        {
            if (tree.Slots[_slot] is { Parent: not null } node)
            {
                ReadOnlySpan<char> path = node.PathIn(_buffer, out bool fits);
                path = fits ? path : node.Path;
                if (path.StartsWith(_prefix) && path.Contains(text, StringComparison.OrdinalIgnoreCase) && MaySee(tree, caller, path))
                {
                    _found.Add(path.ToString());
                }
            }
        }

        return _slot < tree.Slots.End && _found.Count < countMax;
    }
}
