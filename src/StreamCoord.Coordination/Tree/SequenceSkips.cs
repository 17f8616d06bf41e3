namespace StreamCoord.Coordination.Tree;

/// <summary>Decides which sequence counters rise when the tree has lost transactions. Used under the tree's lock.</summary>
internal static class SequenceSkips
{
    private const int Digits = 10;

    /// <summary>A Stat reports twice the counter, which must stay positive.</summary>
    private const int CounterMax = 1_000_000_000;

    /// <summary>Lists the znodes that may have had a sequential child, each with its new counter.</summary>
    public static IEnumerable<(string Path, int Counter)> Find(ZNodeTree tree, long skipped) =>
        from node in tree.Root.ChildrenFirst()
        where node.Counters.Cversion is > 0 and < CounterMax
        where node.Counters.Cversion > node.ChildCount || node.Children!.Any(IsNumbered)
        let path = node.Path
        where tree.Holds.HolderOf(path) is null
        select (path, (int)Math.Min(node.Counters.Cversion + skipped, CounterMax));

    private static bool IsNumbered(ZNode node) =>
        node.Name.Length >= Digits && !node.Name.AsSpan()[^Digits..].ContainsAnyExceptInRange('0', '9');
}
