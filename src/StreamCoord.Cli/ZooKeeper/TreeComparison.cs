using StreamCoord.Cli.Commands;
using StreamCoord.Cli.ZNodes;
using StreamCoord.Coordination;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.ZooKeeper;

/// <summary>Walks two live trees in step, and compares all but ephemerals and the service's own znodes. Used once.</summary>
internal sealed class TreeComparison(ZooKeeperConnection source, ZooKeeperConnection copy, SubtreeMove move, CancellationToken stop)
{
    private const int BatchMax = 128;

    public long Compared { get; private set; }

    public long Ephemerals { get; private set; }

    /// <summary>The number of otherwise equal znodes that have lost an ephemeral child in the source since the copy.</summary>
    public long NewerPzxids { get; private set; }

    /// <summary>The differences by source path. A subtree that only one side has is one difference.</summary>
    public SortedDictionary<string, string> Differences { get; } = new(StringComparer.Ordinal);

    public async Task RunAsync(Action<long> progress)
    {
        await Task.WhenAll(SyncAsync(source), SyncAsync(copy));
        var service = ServiceRoot.FromPointer((await LiveZNode.ReadAsync(copy, [ServiceRoot.PointerPath], stop))[0].Data);
        var open = new Stack<string>([move.From]);
        while (open.Count > 0)
        {
            string[] paths = [.. Enumerable.Range(0, Math.Min(BatchMax, open.Count)).Select(_ => open.Pop())];
            LiveZNode[][] sides = await Task.WhenAll(
                LiveZNode.ReadAsync(source, paths, stop),
                LiveZNode.ReadAsync(copy, [.. paths.Select(move.TargetOf)], stop)
            );
            foreach ((string path, LiveZNode original, LiveZNode copied) in paths.Zip(sides[0], sides[1]))
            {
                bool isShared = UseOf(path) == PathUse.Shared;
                Compare(path, original, copied, isShared);
                IEnumerable<string> names =
                    isShared || (original.IsLasting && copied.IsLasting) ? original.Children.Union(copied.Children) : [];
                foreach (
                    string child in names.Select(name => ZNodeCommands.Join(path, name)).Where(child => UseOf(child) != PathUse.Reserved)
                )
                {
                    open.Push(child);
                }
            }
            progress(Compared);
        }

        PathUse UseOf(string path) =>
            path == ZNodePath.ZooKeeper || move.TargetOf(path) == ZNodePath.ZooKeeper
                ? PathUse.Reserved
                : PathUses.Of(move.TargetOf(path), service);
    }

    private async Task SyncAsync(ZooKeeperConnection server) =>
        await server.AskAsync<SyncRequest, SyncResponse>(OpCode.Sync, [new SyncRequest(ZNodePath.Root)], stop);

    private void Compare(string path, LiveZNode original, LiveZNode copied, bool isShared)
    {
        Ephemerals += original.IsEphemeral ? 1 : 0;
        string difference = (original, copied) switch
        {
            ({ IsUnreadable: true }, _) or (_, { IsUnreadable: true }) =>
                "cannot be read; use --auth or --zookeeper-kerberos for a user with read and admin permission",
            _ when isShared => "",
            ({ IsLasting: true }, { IsLasting: true }) => CompareLasting(original, copied),
            ({ IsLasting: true }, _) => "only in the source",
            (_, { IsLasting: true }) => "only in the copy",
            _ => path == move.From ? "in neither tree; check --path" : "",
        };
        if (difference.Length > 0)
        {
            Differences[path] = difference;
        }
    }

    private string CompareLasting(LiveZNode original, LiveZNode copied)
    {
        string difference = string.Join(", ", original.DifferencesOf(copied));
        Compared++;
        NewerPzxids += difference.Length == 0 && original.Stat.Pzxid > copied.Stat.Pzxid ? 1 : 0;
        return difference;
    }
}
