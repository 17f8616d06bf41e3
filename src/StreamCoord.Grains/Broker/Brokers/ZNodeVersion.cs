using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// The state of a znode that a change starts from. The number alone does not name it, because that starts again with each znode of a path,
/// and a write that got no response can arrive after its znode was deleted and created again.
/// </summary>
internal readonly record struct ZNodeVersion(Zxid Czxid, int Number)
{
    public static ZNodeVersion Missing { get; } = new(Zxid.Zero, -1);

    public bool Exists => Number >= 0;

    public static ZNodeVersion Of(ZNodeStat? stat) => stat is { } found ? new(found.Czxid, found.Version) : Missing;

    /// <summary>Returns a transaction that has no effect unless the znode is still in this state.</summary>
    public MultiOperation Guard(string path, params IEnumerable<WriteOperation> writes) =>
        new([Exists ? new CheckOperation(path, Number) { Czxid = Czxid } : new CheckMissingOperation(path), .. writes]);
}
