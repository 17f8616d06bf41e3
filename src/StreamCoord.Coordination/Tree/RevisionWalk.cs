using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// Turns the records of one path, newest first, into the revisions that a caller may read. That takes both the ACL of the time and the
/// znode's last ACL, so restricting a znode also protects its past. Not thread-safe.
/// </summary>
public sealed class RevisionWalk(ZNodeCaller caller, string path, ISubtreeGuard? subtrees)
{
    // Deletions and ACL changes, which take their version from the next older record with data.
    private readonly List<ZNodeRevision> _waiting = [];
    private IReadOnlyList<AclEntry>? _lastAcl;

    /// <summary>Whether ACLs have hidden a revision.</summary>
    public bool HasHidden { get; private set; }

    /// <summary>Decodes a record, or returns null if it is no change of a znode. The zxid is null if compaction has removed it.</summary>
    public static ZNodeRevision? Decode(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Zxid? zxid, long timestampMs, Offset offset)
    {
        switch ((TreeRecordKind)key[0])
        {
            case TreeRecordKind.Node when value.IsEmpty:
                return new ZNodeRevision(RevisionKind.Deleted, zxid ?? Zxid.Zero, timestampMs);
            case TreeRecordKind.Node:
                NodeImage image = TreeRecordCodec.ReadNode(value, null, out _);
                return new ZNodeRevision(
                    image.IsBirth(image.Mzxid) ? RevisionKind.Created : RevisionKind.DataChanged,
                    image.Mzxid,
                    image.MtimeMs
                )
                {
                    Version = image.Version,
                    DataOffset = offset,
                    IsEphemeral = image.Owner.IsEphemeral,
                    IsContainer = image.Owner.IsContainer,
                    TtlMs = image.Owner.HasTtl ? image.Owner.TtlMs : null,
                    Acl = image.Acl,
                };
            case TreeRecordKind.Acl when !value.IsEmpty:
                return new ZNodeRevision(RevisionKind.AclChanged, zxid ?? Zxid.Zero, timestampMs)
                {
                    Acl = TreeRecordCodec.ReadAcl(value, null).Acl,
                };
            default:
                return null;
        }
    }

    /// <summary>Returns the data in the record at a revision's data offset.</summary>
    public static byte[]? DataOf(ReadOnlySpan<byte> value) => TreeRecordCodec.ReadData(value);

    /// <summary>Returns an offset that all records of a path are below. The caller holds the tree's lock.</summary>
    public static Offset EndOf(ZNodeTree tree, string path) =>
        tree.Find(path) is { Aversion: 0 } node ? node.DataOffset + 1 : tree.NextOffset;

    /// <summary>Takes the next older record, and returns the revisions that it completes.</summary>
    public IReadOnlyList<ZNodeRevision> Take(ZNodeRevision record)
    {
        _lastAcl = record.Kind == RevisionKind.Deleted ? null : _lastAcl ?? record.Acl;
        _waiting.Add(record with { LastAcl = _lastAcl });
        if (record.DataOffset == Offset.None)
        {
            return [];
        }

        ZNodeRevision[] readable =
        [
            .. _waiting
                .Where(revision => MayRead(_lastAcl) && MayRead(revision.Acl))
                .Select(revision =>
                    revision with
                    {
                        Version = record.Version,
                        IsEphemeral = record.IsEphemeral,
                        IsContainer = record.IsContainer,
                        TtlMs = record.TtlMs,
                        DataOffset = revision.Kind == RevisionKind.Deleted ? Offset.None : record.DataOffset,
                    }
                ),
        ];
        HasHidden |= readable.Length < _waiting.Count;
        _waiting.Clear();
        return readable;
    }

    private bool MayRead(IReadOnlyList<AclEntry>? acl) => subtrees.Allows(acl, ZNodePermissions.Read, caller.Identities, path);
}
