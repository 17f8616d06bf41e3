namespace StreamCoord.Coordination.Tree;

/// <summary>Decides which sequence counters rise when znodes have lost transactions. Stateless.</summary>
public static class SequenceSkips
{
    private const int Digits = 10;

    /// <summary>A Stat reports twice the counter, which must stay positive.</summary>
    private const int CounterMax = 1_000_000_000;

    /// <summary>Returns a znode's new counter, or null if it has had no sequential child.</summary>
    /// <param name="counter">The number of children that it has ever had.</param>
    /// <param name="childCount">The number that it keeps.</param>
    /// <param name="children">Their names or paths.</param>
    /// <param name="skipped">How many numbers may have been issued since.</param>
    public static int? FindCounter(int counter, int childCount, IEnumerable<string> children, long skipped) =>
        counter is > 0 and < CounterMax && (counter > childCount || children.Any(IsNumbered))
            ? (int)Math.Min(counter + skipped, CounterMax)
            : null;

    /// <summary>Lists the znodes that may have had a sequential child, each with its new counter. Requires the tree's lock.</summary>
    internal static IEnumerable<(string Path, int Counter)> Find(ZNodeTree tree, long skipped) =>
        from node in tree.Root.ChildrenFirst()
        where node.Counters.Cversion > 0
        let counter = FindCounter(node.Counters.Cversion, node.ChildCount, node.Children?.Select(child => child.Name) ?? [], skipped)
        where counter is not null
        let path = node.Path
        where tree.Holds.HolderOf(path) is null
        select (path, counter.Value);

    internal static bool IsNumbered(string name) => name.Length >= Digits && !name.AsSpan()[^Digits..].ContainsAnyExceptInRange('0', '9');
}
