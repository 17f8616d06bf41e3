namespace StreamCoord.Cli.ZooKeeper.Files;

/// <summary>The ephemeralOwner in ZooKeeper's files: 0, a session, the mark of a container, or a mark and a TTL. Pure.</summary>
internal static class StoredOwner
{
    public const long Container = long.MinValue;

    private const long TtlMark = unchecked((long)0xff00_0000_0000_0000);
    private const long TtlBits = (1L << 40) - 1;

    public static long OfTtl(long ttlMs) => TtlMark | Math.Min(ttlMs, TtlBits);

    // The sessions of server 255 also start with 0xff.
    public static bool HasTtl(long owner) => (owner & ~TtlBits) == TtlMark;

    public static bool IsSession(long owner) => owner is not (0 or Container) && !HasTtl(owner);

    /// <summary>Converts a TTL of ZooKeeper 3.5.3, which marked it with the highest bit alone.</summary>
    public static long Upgrade(long owner) => owner != Container && (owner & ~TtlBits) == Container ? OfTtl(owner & TtlBits) : owner;
}
