using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>Reads what a copy holds in the committed tree. Takes the tree's lock for one znode at a time.</summary>
public static class HeldZNodes
{
    /// <summary>The roots of a copy's subtrees; empty if it has ended.</summary>
    public static IReadOnlyList<string> RootsOf(ZNodeTree tree, string copy)
    {
        lock (tree.Gate)
        {
            return [.. tree.Holds.Copies.GetValueOrDefault(copy)?.Roots.Order(StringComparer.Ordinal).AsEnumerable() ?? []];
        }
    }

    /// <summary>Lists subtrees without their data, parents first. They must not change meanwhile.</summary>
    public static IReadOnlyList<WholeZNode> List(ZNodeTree tree, IEnumerable<string> roots)
    {
        List<WholeZNode> found = [];
        List<ZNode> nodes;
        lock (tree.Gate)
        {
            nodes = [.. roots.Select(root => tree.Find(root)).OfType<ZNode>()];
        }
        while (found.Count < nodes.Count)
        {
            ZNode node = nodes[found.Count];
            lock (tree.Gate)
            {
                found.Add(node.Image.ToWhole(node.Path, node.Counters));
                nodes.AddRange(node.Children ?? []);
            }
        }
        return found;
    }
}
