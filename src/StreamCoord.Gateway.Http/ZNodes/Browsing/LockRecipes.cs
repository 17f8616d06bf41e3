using System.Text.RegularExpressions;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Recognizes the locks of kazoo, Curator and the C# client by the names of their ephemeral znodes. Pure.</summary>
internal static partial class LockRecipes
{
    private const string Semaphore = "semaphore";
    private const string KazooQueue = "-__lock__";
    private const string CuratorLeases = "/leases";
    private const string CuratorQueue = "/locks";

    public static IEnumerable<FoundLock> Find(IEnumerable<LiveSession> sessions, Func<string, bool> exists)
    {
        ILookup<string, LockNode> byParent = sessions
            .SelectMany(session => session.EphemeralPaths.Select(path => Parse(path, session)))
            .OfType<LockNode>()
            .OrderBy(node => node.Sequence, StringComparer.Ordinal)
            .ToLookup(node => node.Path[..Math.Max(1, node.Path.LastIndexOf('/'))]);

        // The clients that wait for a semaphore are queued in a lock next to its leases.
        HashSet<string> used = [];
        foreach (IGrouping<string, LockNode> leases in byParent)
        {
            bool isCurator = leases.First().Marker == "lease-" && leases.Key.EndsWith(CuratorLeases, StringComparison.Ordinal);
            if (isCurator || (leases.First().Marker.Length == 0 && exists(leases.Key + KazooQueue)))
            {
                string path = isCurator ? leases.Key[..^CuratorLeases.Length] : leases.Key;
                string queue = path + (isCurator ? CuratorQueue : KazooQueue);
                used.Add(queue);

                // Curator's first waiter has already created its lease.
                bool isLastWaiting = isCurator && byParent[queue].FirstOrDefault()?.Session.Id == leases.Last().Session.Id;
                yield return new FoundLock(path, Semaphore, [.. leases.SkipLast(isLastWaiting ? 1 : 0)], [.. byParent[queue]]);
            }
        }

        foreach (IGrouping<string, LockNode> children in byParent.Where(children => !used.Contains(children.Key)))
        {
            if (children.Where(node => node.Marker is not ("" or "lease-")).ToArray() is [var first, ..] queue)
            {
                int holders = Math.Max(1, queue.TakeWhile(IsReader).Count());
                string recipe =
                    first.Marker == "latch-" ? "election"
                    : first.Marker == "__WRIT__" || queue.Any(IsReader) ? "read-write lock"
                    : "lock";
                yield return new FoundLock(children.Key, recipe, queue[..holders], queue[holders..]);
            }
        }
    }

    private static bool IsReader(LockNode node) => node.Marker is "__rlock__" or "__READ__";

    private static LockNode? Parse(string path, LiveSession session) =>
        Name().Match(path[(path.LastIndexOf('/') + 1)..]) is { Success: true } match
            ? new LockNode(path, match.Groups["marker"].Value, match.Groups["order"].Value, session)
            : null;

    [GeneratedRegex(@"(?<marker>__r?lock__|__READ__|__WRIT__|\b(lock|latch|lease)-)(?<order>[0-9]{10})\z|\A(?<order>[0-9a-f]{32})\z")]
    private static partial Regex Name();
}

/// <summary>A contender's znode. The marker is the recipe's part of the name, and is empty for a lease of kazoo.</summary>
internal sealed record LockNode(string Path, string Marker, string Sequence, LiveSession Session);

/// <summary>A lock with its contenders in order.</summary>
internal sealed record FoundLock(string Path, string Recipe, IReadOnlyList<LockNode> Holders, IReadOnlyList<LockNode> Waiters);
