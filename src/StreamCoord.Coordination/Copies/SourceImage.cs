using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>
/// Subtrees of another cluster, built from its whole log. A compacted log is in no useful order, so the image is a state of the source only
/// at the log's end. Pure; not thread-safe.
/// </summary>
public sealed class SourceImage(long bytesMax)
{
    private const int ZNodeOverheadBytes = 256;

    private readonly Dictionary<string, WholeZNode> _znodes = [];

    // Separate, because they can precede their znode's newest record.
    private readonly Dictionary<string, CopiedCounters> _counters = [];
    private readonly HashSet<string> _importMarkers = [];
    private long _sizeBytes;

    private Func<string, bool> IsWanted { get; init; } = _ => true;

    /// <summary>Creates an image of some paths of a whole tree. It always has the root, which no record creates.</summary>
    public static SourceImage OfPaths(Func<string, bool> isWanted, long bytesMax)
    {
        var image = new SourceImage(bytesMax) { IsWanted = isWanted };
        image.Apply(new WholeZNode { Path = ZNodePath.Root, Data = [] });
        return image;
    }

    /// <summary>Applies the next batch.</summary>
    /// <exception cref="CopyRefusedException">The image has outgrown its memory.</exception>
    public void Apply(SourceTransaction transaction)
    {
        foreach (CopiedChange change in transaction.Changes.Where(each => IsWanted(each.Path)))
        {
            _sizeBytes -= SizeAt(change.Path);
            Apply(change);
            _sizeBytes += SizeAt(change.Path);
        }
        foreach ((string marker, bool exists) in transaction.ImportMarkers)
        {
            _ = exists ? _importMarkers.Add(marker) : _importMarkers.Remove(marker);
        }
        if (_sizeBytes > bytesMax)
        {
            throw CopyRules.Invalid($"The source's znodes take more than {bytesMax} bytes. Mirror fewer, or give the silo more memory.");
        }
    }

    /// <summary>Returns the changes that make local znodes, given parents first, equal to these.</summary>
    public List<CopiedChange> ChangesFrom(IReadOnlyList<WholeZNode> local)
    {
        var hidden = new SubtreeSet(_importMarkers.Select(marker => CopyPaths.RootOf(marker)!));
        var gone = new SubtreeSet(
            local.Where(own => _znodes.GetValueOrDefault(own.Path)?.Czxid != own.Czxid || hidden.Covers(own.Path)).Select(own => own.Path)
        );
        Dictionary<string, WholeZNode> kept = local.Where(own => !gone.Covers(own.Path)).ToDictionary(own => own.Path);
        return
        [
            .. local.Where(own => !kept.ContainsKey(own.Path)).Reverse().Select(own => new CopiedDeletion { Path = own.Path }),
            .. _znodes
                .Values.Where(znode => !hidden.Covers(znode.Path))
                .OrderBy(znode => znode.Path.Length)
                .SelectMany(znode => ChangesFrom(kept.GetValueOrDefault(znode.Path), WithCounters(znode))),
        ];
    }

    // The same transaction has written the same data.
    private static IEnumerable<CopiedChange> ChangesFrom(WholeZNode? own, WholeZNode wanted)
    {
        if (
            own is null
            || (own.Mzxid, own.CtimeMs, own.MtimeMs, own.Version, own.Owner)
                != (wanted.Mzxid, wanted.CtimeMs, wanted.MtimeMs, wanted.Version, wanted.Owner)
        )
        {
            yield return wanted;
            yield break;
        }
        if (own.Aversion != wanted.Aversion || !own.Acl.SequenceEqual(wanted.Acl))
        {
            yield return new CopiedAcl(wanted.Acl, wanted.Aversion) { Path = own.Path };
        }
        if ((own.ChildrenCreated, own.Pzxid) != (wanted.ChildrenCreated, wanted.Pzxid))
        {
            yield return new CopiedCounters(wanted.ChildrenCreated, wanted.Pzxid) { Path = own.Path };
        }
    }

    private WholeZNode WithCounters(WholeZNode znode) =>
        _counters.TryGetValue(znode.Path, out CopiedCounters? counters) && counters.Pzxid >= znode.Czxid
            ? znode with
            {
                ChildrenCreated = counters.ChildrenCreated,
                Pzxid = counters.Pzxid,
            }
            : znode;

    private void Apply(CopiedChange change)
    {
        switch (change)
        {
            case WholeZNode znode:
                _znodes[change.Path] = znode with { KeepsCounters = false };
                break;
            case CopiedAcl acl when _znodes.TryGetValue(change.Path, out WholeZNode? known):
                _znodes[change.Path] = known with { Acl = acl.Acl, Aversion = acl.Aversion };
                break;
            case CopiedCounters counters:
                _counters[change.Path] = counters;
                break;
            case CopiedDeletion:
                _znodes.Remove(change.Path);
                _counters.Remove(change.Path);
                break;
        }
    }

    private int SizeAt(string path) =>
        (_znodes.GetValueOrDefault(path) ?? (CopiedChange?)_counters.GetValueOrDefault(path)) is { } stored
            ? ZNodeOverheadBytes + CopyRules.SizeOf(stored)
            : 0;
}
