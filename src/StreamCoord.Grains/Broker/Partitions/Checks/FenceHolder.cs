namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>The holder of a lock, as read from this silo's tree. Immutable.</summary>
/// <param name="AsOf">The pzxid of the lock znode. The holder cannot change unless this does.</param>
/// <param name="Czxid">The zxid that created the holder's znode; zero if the lock is free.</param>
/// <param name="Identifier">The holder's name, which is the data of its znode.</param>
internal sealed record FenceHolder(Zxid AsOf, Zxid Czxid, string Identifier)
{
    /// <summary>Describes the holder for error messages.</summary>
    public override string ToString() => Czxid == Zxid.Zero ? "the lock is not held" : $"'{Identifier}' holds it with the token {Czxid}";
}
