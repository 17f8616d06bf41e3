using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// Finds the topmost znodes that every client may change, in steps short enough not to delay writes. Each call needs the tree's lock.
/// </summary>
/// <param name="tree">The tree.</param>
/// <param name="caller">Only paths that it may see are found.</param>
/// <param name="isOfService">Whether a path is the service's. Those are left out, but not the other znodes below them.</param>
/// <param name="countMax">The most paths to find.</param>
public sealed class OpenSubtreeSearch(ZNodeTree tree, ZNodeCaller caller, Func<string, bool> isOfService, int countMax)
{
    private const int StepSlots = 1_024;
    private const ZNodePermissions Changes =
        ZNodePermissions.Write | ZNodePermissions.Create | ZNodePermissions.Delete | ZNodePermissions.Admin;

    private readonly List<string> _found = [];
    private int _slot;

    /// <summary>The paths found so far.</summary>
    public IReadOnlyList<string> Found => _found;

    /// <summary>Searches the next znodes. Returns false when the search is complete.</summary>
    public bool Step()
    {
        for (int end = Math.Min(tree.Slots.End, _slot + StepSlots); _slot < end && _found.Count < countMax; _slot++)
        {
            if (
                tree.Slots[_slot] is { Parent: { } parent } node
                && !IsOpen(parent)
                && IsOpen(node)
                && PathSearch.MaySee(tree, caller, node.Path)
            )
            {
                _found.Add(node.Path);
            }
        }
        return _slot < tree.Slots.End && _found.Count < countMax;
    }

    private bool IsOpen(ZNode node) =>
        node.Parent is not null
        && AclRules.Allows(node.Acl, Changes, [])
        && (tree.Subtrees is null || SubtreeOwners.NameIn(node.Acl) is null)
        && !isOfService(node.Path);
}
