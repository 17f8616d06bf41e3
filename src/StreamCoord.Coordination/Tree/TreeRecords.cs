using System.Text;
using StreamCoord.Coordination.Copies;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>Interprets single <c>__znodes</c> records without a tree. Stateless.</summary>
public static class TreeRecords
{
    /// <summary>The zxid in the record that begins a transaction's batch; null for every other record.</summary>
    public static Zxid? ZxidOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key is [(byte)TreeRecordKind.Zxid, (byte)':'] ? TreeRecordCodec.ReadZxid(value) : null;

    /// <summary>Whether the value of a zxid record begins a transaction of an unfinished import, which has no events.</summary>
    public static bool IsHidden(ReadOnlySpan<byte> value) => TreeRecordCodec.IsHidden(value);

    /// <summary>Returns the watch event for a record, or null if the record triggers none.</summary>
    /// <param name="key">The record's key.</param>
    /// <param name="value">The record's value.</param>
    /// <param name="isTombstone">Whether the value is null.</param>
    /// <param name="zxid">The transaction that the record belongs to.</param>
    public static WatchEvent? EventOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isTombstone, Zxid zxid)
    {
        if (key.Length < 3)
        {
            return null;
        }
        switch ((TreeRecordKind)key[0])
        {
            case TreeRecordKind.Node when isTombstone:
                string path = PathOf(key);
                return CopyPaths.RootPublishedBy(path) is { } root
                    ? new WatchEvent(WatchEventType.Created, root, zxid)
                    : new WatchEvent(WatchEventType.Deleted, path, zxid);
            case TreeRecordKind.Node:
                NodeImage image = TreeRecordCodec.ReadNode(value, null, out _);
                return new WatchEvent(
                    TreeRecordCodec.IsBirth(value, image, zxid) ? WatchEventType.Created : WatchEventType.DataChanged,
                    PathOf(key),
                    zxid
                );
            case TreeRecordKind.Counters when !isTombstone:
                return new WatchEvent(WatchEventType.ChildrenChanged, PathOf(key), zxid);
            default:
                return null;
        }
    }

    /// <summary>Returns the path of the znode whose data a record holds or deletes; null for every other record.</summary>
    public static string? NodePathOf(ReadOnlySpan<byte> key) => key is [(byte)TreeRecordKind.Node, (byte)':', _, ..] ? PathOf(key) : null;

    /// <summary>Returns the znode of the import whose subtree a visible tombstone publishes; null for every other key.</summary>
    public static string? ImportPublishedBy(ReadOnlySpan<byte> key) =>
        NodePathOf(key) is { } path && CopyPaths.RootPublishedBy(path) is not null ? ZNodePath.ParentOf(path).ToString() : null;

    /// <summary>Returns the data in such a record's value.</summary>
    public static byte[]? DataOf(ReadOnlySpan<byte> value) => TreeRecordCodec.ReadData(value);

    private static string PathOf(ReadOnlySpan<byte> key) => Encoding.UTF8.GetString(key[2..]);
}
