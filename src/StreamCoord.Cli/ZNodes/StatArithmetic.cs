namespace StreamCoord.Cli.ZNodes;

/// <summary>Values derived from a Stat. Pure.</summary>
internal static class StatArithmetic
{
    /// <summary>
    /// The number of children ever created, which is also the next sequence number. The cversion counts both creations and deletions,
    /// so it is negative from about a billion children on.
    /// </summary>
    public static int ChildrenCreated(int cversion, int childCount) => (int)(unchecked((uint)(cversion + childCount)) / 2);
}
