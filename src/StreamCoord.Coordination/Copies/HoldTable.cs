using StreamCoord.Coordination.Tree;

namespace StreamCoord.Coordination.Copies;

/// <summary>
/// The subtrees that copies hold: an index of the znodes of <see cref="CopyPaths"/>. Clients cannot change them, and cannot see those of an
/// import. Guarded by the tree's lock.
/// </summary>
internal sealed class HoldTable
{
    private readonly Dictionary<string, SubtreeSet> _copies = [];

    public IReadOnlyDictionary<string, SubtreeSet> Copies => _copies;

    public bool HasImports { get; private set; }

    public IEnumerable<string> HiddenRoots => _copies.Where(copy => CopyPaths.IsImport(copy.Key)).SelectMany(copy => copy.Value.Roots);

    public static HoldTable Of(ZNodeTree tree)
    {
        var table = new HoldTable();
        foreach (ZNode copy in tree.Find(ZNodePath.ZooKeeper)!.Children!.Where(child => CopyPaths.Contains(child.Path)))
        {
            table.Created(copy.Path);
            foreach (ZNode marker in copy.Children ?? [])
            {
                table.Created(marker.Path);
            }
        }
        return table;
    }

    /// <summary>The copy that holds a path, or null.</summary>
    public string? HolderOf(ReadOnlySpan<char> path)
    {
        foreach ((string copy, SubtreeSet held) in _copies)
        {
            if (held.Covers(path))
            {
                return copy;
            }
        }
        return null;
    }

    public string? HolderBelow(string path) => _copies.FirstOrDefault(copy => copy.Value.Overlaps(path)).Key;

    public bool Hides(ReadOnlySpan<char> path) => HasImports && CopyPaths.IsImport(HolderOf(path));

    /// <summary>Notes the creation of any znode.</summary>
    public void Created(ReadOnlySpan<char> path)
    {
        if (CopyPaths.RootOf(path) is { } root)
        {
            _copies[ZNodePath.ParentOf(path).ToString()].Add(root);
        }
        else if (CopyPaths.Contains(path))
        {
            _copies[path.ToString()] = new SubtreeSet();
            HasImports |= CopyPaths.IsImport(path);
        }
    }

    /// <summary>Notes the deletion of any znode.</summary>
    public void Deleted(ReadOnlySpan<char> path)
    {
        if (CopyPaths.RootOf(path) is { } root)
        {
            _copies[ZNodePath.ParentOf(path).ToString()].Remove(root);
        }
        else if (CopyPaths.Contains(path))
        {
            _copies.Remove(path.ToString());
            HasImports = _copies.Keys.Any(copy => CopyPaths.IsImport(copy));
        }
    }
}
