namespace StreamCoord.Coordination.Tree;

/// <summary>How a znode's 32-bit counters continue at the end of their range. Pure.</summary>
internal static class Wrapping
{
    /// <summary>From this many created children on, the end of a znode's sequence numbers is near.</summary>
    private const uint SequenceWarning = 1_500_000_000;

    /// <summary>
    /// A version wraps to negative numbers. As in ZooKeeper it skips -1, because a write that expects -1 matches every version.
    /// </summary>
    public static int NextVersion(int version) => version == -2 ? 0 : unchecked(version + 1);

    /// <summary>
    /// Counts created children. A counter that has wrapped stays negative, so that no sequence number is issued twice. Clients cannot tell,
    /// because a Stat reports twice the counter, without its top bit.
    /// </summary>
    public static int CountChildren(int counter, int created) => unchecked(counter + created) | (counter & int.MinValue);

    /// <summary>A later number would sort before the earlier ones, and so give a lock a second holder.</summary>
    public static bool IsSequenceUsedUp(int counter) => counter < 0;

    public static bool IsSequenceEnding(int counter) => unchecked((uint)counter) >= SequenceWarning;
}
