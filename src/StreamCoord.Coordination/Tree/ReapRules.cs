using StreamCoord.Clocks;

namespace StreamCoord.Coordination.Tree;

/// <summary>When containers and TTL znodes are deleted.</summary>
internal static class ReapRules
{
    /// <summary>
    /// A container is deleted after its last child is; one that never had a child is kept. A TTL znode is deleted if it has no children and
    /// its data was not set within its TTL.
    /// </summary>
    public static bool IsDue(NodeOwner owner, int childCount, int cversion, long mtimeMs, ClockReading now) =>
        childCount == 0 && ((owner.IsContainer && cversion != 0) || (owner.HasTtl && now.AgeMs(mtimeMs) > owner.TtlMs));
}
