using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>
/// The faults of a schedule that roll back or fill disks. Each needs a healthy cluster, and leaves one. Not thread-safe.
/// </summary>
internal sealed class DiskFaults(TestCluster cluster, SmallDisks disks, Action<string> note)
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>
    /// Copies a node's disk, lets the cluster continue, and puts back all or part of the copy after one or all nodes have stopped.
    /// </summary>
    public async Task RollBackAsync(ClusterNode node, IReadOnlyList<string> busyTopicIds, Random draw)
    {
        bool isStopped = draw.Next(4) == 0;
        note($"copy the disk of {(isStopped ? "stopped" : "running")} {node.Number}");
        await (isStopped ? node.TerminateAsync() : Task.CompletedTask);
        using var snapshot = DiskSnapshot.Take(node);
        node.Start();
        await cluster.AwaitWholeAsync();
        await Task.Delay(draw.Next(300, 2_000), Cancelled);

        ClusterNode[] stopped = draw.Next(3) == 0 ? [node] : [.. cluster.Nodes];
        draw.Shuffle(stopped);
        bool isGraceful = draw.Next(4) == 0;
        note($"{(isGraceful ? "stop" : "kill")} {string.Join(", ", stopped.Select(each => each.Number))}");
        await Task.WhenAll(stopped.Select(each => isGraceful ? each.TerminateAsync() : each.KillAsync()));
        string part = draw.Next(4) switch
        {
            0 => Pick(snapshot.Partitions.Where(IsBusy)),
            1 => Pick(snapshot.Files.Where(file => IsBusy(file) || !file.StartsWith("logs", StringComparison.Ordinal))),
            _ => "",
        };
        note($"roll back {(part.Length == 0 ? "the disk" : part)} of {node.Number}");
        snapshot.Restore(part);
        draw.Shuffle(stopped);
        foreach (ClusterNode each in stopped)
        {
            note($"start {each.Number}");
            each.Start();
            await Task.Delay(each == stopped[^1] || draw.Next(2) == 0 ? 0 : draw.Next(6_000), Cancelled);
        }
        await cluster.AwaitWholeAsync();

        bool IsBusy(string path) => busyTopicIds.Any(topicId => path.Contains(topicId, StringComparison.Ordinal));

        string Pick(IEnumerable<string> parts) => draw.GetItems<string>([.. parts], 1)[0];
    }

    /// <summary>Fills the disk of one node or of all, several times, and may kill a node while it is full.</summary>
    public async Task FillAsync(ClusterNode node, Random draw)
    {
        IReadOnlyList<ClusterNode> nodes = draw.Next(2) == 0 ? [node] : cluster.Nodes;
        (int rounds, bool restarts) = (draw.Next(1, 6), draw.Next(2) == 0);
        IReadOnlyList<LimitedDisk> full = await disks.MoveAsync(nodes);
        string numbers = string.Join(", ", nodes.Select(each => each.Number));
        note($"fill the disks of {numbers} {rounds} times{(restarts ? $", killing {node.Number}" : "")}");
        for (int round = 0; round < rounds; round++)
        {
            await (restarts && round == 0 ? node.KillAsync() : Task.CompletedTask);
            foreach (LimitedDisk disk in full)
            {
                disk.Fill();
            }
            node.Start();
            await Task.Delay(draw.Next(300, 1_500), Cancelled);
        }
        foreach (LimitedDisk disk in full)
        {
            disk.Free();
        }
        await cluster.AwaitWholeAsync();
    }
}
