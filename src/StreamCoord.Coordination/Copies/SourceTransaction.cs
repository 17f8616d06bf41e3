using System.Text;
using StreamCoord.Coordination.Tree;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Coordination.Copies;

/// <summary>What one batch of another cluster's znode log means for some subtrees, or for all if null. Pure; not thread-safe.</summary>
public sealed class SourceTransaction(SubtreeSet? subtrees, Offset offset, Offset nextOffset)
{
    private readonly List<CopiedChange> _changes = [];

    /// <summary>The batch's first offset.</summary>
    public Offset Offset => offset;

    /// <summary>The offset after the batch.</summary>
    public Offset NextOffset => nextOffset;

    /// <summary>Null if the batch has been compacted, and so may lack changes.</summary>
    public Zxid? Zxid { get; private set; }

    /// <summary>Whether it belongs to an import that the source has not published yet.</summary>
    public bool IsHidden { get; private set; }

    /// <summary>Whether it reveals znodes that hidden transactions have written.</summary>
    public bool PublishesImport => !IsHidden && ImportMarkers.Count > 0;

    /// <summary>The changes in order. An ephemeral znode counts as absent.</summary>
    public IReadOnlyList<CopiedChange> Changes => _changes;

    internal List<(string Path, bool Exists)> ImportMarkers { get; } = [];

    /// <summary>Adds the batch's next record. A tombstone has an empty value.</summary>
    /// <exception cref="TreeFormatException">The record is not recognized.</exception>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key is not [var first, (byte)':', .. var name] || !Enum.IsDefined((TreeRecordKind)first))
        {
            throw new TreeFormatException("A record of the znode tree has a key that this build does not know.");
        }
        var kind = (TreeRecordKind)first;
        string path = Encoding.UTF8.GetString(name);
        if (kind == TreeRecordKind.Zxid)
        {
            (Zxid, IsHidden) = (TreeRecordCodec.ReadZxid(value), TreeRecordCodec.IsHidden(value));
        }
        else if ((subtrees?.Covers(path) ?? !CopyPaths.Contains(path)) && Decode(kind, path, value) is { } change)
        {
            _changes.Add(change);
        }
        else if (kind == TreeRecordKind.Node && CopyPaths.RootPublishedBy(path) is { } root && subtrees?.Overlaps(root) != false)
        {
            ImportMarkers.Add((path, !value.IsEmpty));
        }
    }

    private static CopiedChange? Decode(TreeRecordKind kind, string path, ReadOnlySpan<byte> value)
    {
        switch (kind)
        {
            case TreeRecordKind.Node:
                return
                    !value.IsEmpty
                    && TreeRecordCodec.ReadNode(value, null, out ReadOnlySpan<byte> data) is { Owner.IsEphemeral: false } image
                    ? image.ToWhole(path, new ChildCounters(0, image.Czxid)) with
                    {
                        Data = image.DataLength < 0 ? null : data.ToArray(),
                        KeepsCounters = true,
                    }
                    : new CopiedDeletion { Path = path };
            case TreeRecordKind.Acl when !value.IsEmpty:
                (IReadOnlyList<AclEntry> acl, int aversion) = TreeRecordCodec.ReadAcl(value, null);
                return new CopiedAcl(acl, aversion) { Path = path };
            case TreeRecordKind.Counters when !value.IsEmpty:
                ChildCounters counters = TreeRecordCodec.ReadCounters(value);
                return new CopiedCounters(counters.Cversion, counters.Pzxid) { Path = path };
            default:
                return null;
        }
    }
}
