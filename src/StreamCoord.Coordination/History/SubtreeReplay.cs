using System.Text;
using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.History;

/// <summary>Rebuilds the znodes of a recursive deletion from the tree's log, which it reads from the start. Not thread-safe.</summary>
public sealed class SubtreeReplay(DeletionRun run, long bytesMax)
{
    private const int OverheadBytes = 300;

    private readonly byte[] _root = Encoding.UTF8.GetBytes(run.Root);
    private readonly Dictionary<string, WholeZNode> _existing = [];

    // Apart from the znodes, because compaction can leave a znode's counters before its data.
    private readonly Dictionary<string, ChildCounters> _counters = [];
    private readonly SortedDictionary<string, WholeZNode> _deleted = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _replaced = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _deletedMs = [];
    private long _sizeBytes;

    // The latest time of the run so far. It never falls, so that no znode returns without its parent after the clock was set back.
    private long _reachedMs = long.MinValue;

    /// <summary>The znodes that were deleted before this time do not return.</summary>
    public long SinceMs { get; init; } = long.MinValue;

    /// <summary>When each of the znodes that return was deleted, in ascending order.</summary>
    public IReadOnlyList<long> ListTimesMs() => [.. Returning.Select(znode => _deletedMs[znode.Path]).Order()];

    /// <summary>The paths that were deleted more than once. The log cannot tell which znode the user wants, so the last returns.</summary>
    public IReadOnlyCollection<string> Replaced => _replaced;

    private IEnumerable<WholeZNode> Returning => _deleted.Values.Where(znode => !new NodeOwner(znode.Owner).IsEphemeral);

    /// <summary>Takes the next record.</summary>
    /// <exception cref="CopyRefusedException">The subtree is too large, or some of it is compacted.</exception>
    public void Apply(LoggedRecord record)
    {
        ReadOnlySpan<byte> name = record.Key[2..];
        if (record.Offset > run.Last || !name.StartsWith(_root) || name[_root.Length..] is not ([] or [(byte)'/', ..]))
        {
            return;
        }
        string path = Encoding.UTF8.GetString(name);
        switch ((TreeRecordKind)record.Key[0], record.Value.IsEmpty)
        {
            case (TreeRecordKind.Node, true):
                _reachedMs = record.Offset >= run.First ? Math.Max(_reachedMs, record.TimestampMs) : _reachedMs;
                Delete(path, isOfRun: record.Offset >= run.First && _reachedMs >= SinceMs);
                break;
            case (TreeRecordKind.Node, false):
                Write(
                    TreeRecordCodec.ReadNode(record.Value, null, out _).ToWhole(path, default) with
                    {
                        Data = TreeRecords.DataOf(record.Value),
                    }
                );
                break;
            case (TreeRecordKind.Acl, false) when _existing.TryGetValue(path, out WholeZNode? znode):
                (IReadOnlyList<AclEntry> acl, int aversion) = TreeRecordCodec.ReadAcl(record.Value, null);
                _existing[path] = znode with { Acl = acl, Aversion = aversion };
                break;
            case (TreeRecordKind.Counters, false):
                _counters[path] = TreeRecordCodec.ReadCounters(record.Value);
                break;
        }
    }

    /// <summary>Returns the znodes as they were last, parents first, without the ephemeral ones.</summary>
    /// <exception cref="CopyRefusedException">The caller could not read one of them, or the deletion is compacted.</exception>
    public IReadOnlyList<WholeZNode> Finish(ZNodeCaller caller, ISubtreeGuard? subtrees)
    {
        if (_reachedMs < SinceMs)
        {
            throw new CopyRefusedException(
                ZNodeError.BadArguments,
                $"The deletion of {run.Root} ended before that time. Give an earlier one."
            );
        }
        WholeZNode[] znodes = [.. Returning];
        return !run.IsPartial && !_deleted.ContainsKey(run.Root) ? throw Compacted()
            : Array.Find(znodes, znode => !subtrees.Allows(znode.Acl, ZNodePermissions.Read, caller.Identities, znode.Path))
                is not { } closed
                ? znodes
            : throw new CopyRefusedException(
                ZNodeError.NoAuth,
                subtrees is not null && SubtreeOwners.NameIn(closed.Acl) is not null
                    ? subtrees.Explain(closed.Acl, ZNodePermissions.Read, caller.Identities, run.Root).Message
                    : $"An ACL in the deleted subtree {run.Root} does not give the caller the permission Read."
            );
    }

    private static long SizeOf(WholeZNode? znode) =>
        znode is null ? 0 : OverheadBytes + (2L * znode.Path.Length) + (znode.Data?.Length ?? 0);

    private void Write(WholeZNode znode)
    {
        _sizeBytes += SizeOf(znode) - SizeOf(_existing.GetValueOrDefault(znode.Path));
        _existing[znode.Path] =
            _sizeBytes <= bytesMax ? znode : throw Refuse($"had more than the {bytesMax >> 20} MiB that an undo can hold");
    }

    private void Delete(string path, bool isOfRun)
    {
        _existing.Remove(path, out WholeZNode? znode);
        _counters.Remove(path, out ChildCounters counters);
        if (!isOfRun)
        {
            _sizeBytes -= SizeOf(znode);
            return;
        }
        if (_deleted.TryGetValue(path, out WholeZNode? earlier))
        {
            _sizeBytes -= SizeOf(earlier);
            _replaced.Add(path);
        }
        _deletedMs[path] = _reachedMs;
        _deleted[path] = znode is null
            ? throw Compacted()
            : znode with
            {
                ChildrenCreated = counters.Cversion,
                Pzxid = Zxid.Max(counters.Pzxid, znode.Czxid),
            };
    }

    private CopyRefusedException Compacted() => Refuse("is not completely in the history any more");

    private CopyRefusedException Refuse(string reason) =>
        new(ZNodeError.BadArguments, $"The subtree {run.Root} {reason}. Use 'streamcoord backups restore --path'.");
}
