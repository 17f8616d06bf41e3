using StreamCoord.Coordination.Copies;
using StreamCoord.Coordination.Tree;
using StreamCoord.Security;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes.Copies;

/// <summary>Decides for each znode of an import whether it is written, left out or refused. Writes nothing. Not thread-safe.</summary>
internal sealed class ImportPlan(ZNodeTree tree, ZNodeOptions options, ZNodeCaller caller, Zxid? sourceZxid)
{
    // One transaction publishes all subtrees, and names each.
    private const int SubtreesMax = 100_000;
    private const int RootCharsMax = 4 * 1024 * 1024;

    private readonly SubtreeSet _held = new();
    private readonly SubtreeSet _reserved = new();
    private readonly Dictionary<string, int> _shared = [];
    private long _count;
    private long _dataBytes;
    private long _rootChars;

    /// <summary>Whether a znode that exists is left as it is and gets the missing children, instead of failing the import.</summary>
    public bool Merges { get; init; }

    public StepBuffer Steps { get; } = new(changes => new WriteCopies(changes));

    public PublishImport Publication => new(_shared);

    public ImportOutcome Outcome =>
        new(_count, _dataBytes, [.. _reserved.Roots.Order(StringComparer.Ordinal)], [.. _shared.Keys], tree.Applied);

    /// <exception cref="CopyRefusedException">The znode cannot be imported.</exception>
    public void Add(WholeZNode znode)
    {
        string path = znode.Path;
        if (_reserved.Covers(path))
        {
            return;
        }
        CopyRules.Check(znode, options);
        if (Zxid.Max(znode.Mzxid, znode.Pzxid) > sourceZxid)
        {
            throw new CopyRefusedException(ZNodeError.BadArguments, $"{path} is newer than {sourceZxid}. Give the source's newest zxid.");
        }
        switch (PathUses.Of(path, options.ServiceRoot))
        {
            case PathUse.Reserved when _count == 0 && _shared.Count == 0:
                throw new CopyRefusedException(ZNodeError.BadArguments, $"The path {path} is the service's. Choose another.");
            case PathUse.Reserved:
                AddRoot(_reserved, path);
                break;
            case PathUse.Free when Merges && !_held.Covers(path) && Exists(path):
            case PathUse.Shared when Exists(path):
                _shared[path] = znode.ChildrenCreated;
                break;
            default:
                EnsureHeld(path);
                Steps.Add(znode);
                _count++;
                _dataBytes += znode.Data?.Length ?? 0;
                break;
        }
    }

    private bool Exists(string path)
    {
        lock (tree.Gate)
        {
            return tree.FindStat(path) is not null;
        }
    }

    private void EnsureHeld(string path)
    {
        if (!_held.Covers(path))
        {
            var hold = new HoldSubtree(path, caller);
            lock (tree.Gate)
            {
                CopyRules.CheckRoot(tree, hold);
            }
            AddRoot(_held, path);
            Steps.Add(hold);
        }
    }

    private void AddRoot(SubtreeSet subtrees, string root)
    {
        _rootChars += root.Length;
        if (subtrees.Roots.Count == SubtreesMax || _rootChars > RootCharsMax)
        {
            throw new CopyRefusedException(
                ZNodeError.BadArguments,
                $"An import adds at most {SubtreesMax} topmost znodes, whose paths have {RootCharsMax} characters together. "
                    + "Import them below a new znode with --to."
            );
        }
        subtrees.Add(root);
    }
}
