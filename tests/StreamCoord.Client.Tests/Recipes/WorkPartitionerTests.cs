using System.Collections.Concurrent;
using StreamCoord.Client.Recipes;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Client.Tests.Recipes;

/// <summary>Each item has one owner at a time while members, including kazoo clients, join and leave.</summary>
public sealed class WorkPartitionerTests(OutsideFixture outside)
{
    // Joins, waits for its share, then releases it.
    private const string Python = """
        import sys
        from kazoo.client import KazooClient
        address, path = sys.argv[1:]
        zk = KazooClient(hosts=address)
        zk.start()
        share = zk.SetPartitioner(path, ["a", "b", "c", "d"], identifier="zz-python", time_boundary=0.2)
        while not share.acquired:
            if share.release:
                share.release_set()
            else:
                share.wait_for_acquire(0.1)
        assert list(share) == ["b", "d"], list(share)
        share.finish()
        zk.stop()
        """;

    private static readonly string[] Items = ["d", "b", "a", "c"];

    private readonly ConcurrentDictionary<string, string> _workers = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EachItem_HasOneOwner_AsMembersJoinAndLeave()
    {
        await using ZNodeSession session = await outside.Client.OpenSessionAsync(cancellationToken: Stop);
        string path = $"/{outside.NewName()}";
        (Task run, CancellationTokenSource end) first = Join(session, path, "one");
        await Poll.UntilAsync(() => Shares() == "a:one b:one c:one d:one");
        (Task run, CancellationTokenSource end) second = Join(session, path, "two");
        await Poll.UntilAsync(() => Shares() == "a:one b:two c:one d:two");

        await LeaveAsync(first);

        await Poll.UntilAsync(() => Shares() == "a:two b:two c:two d:two");
        await SystemTool.RunWithInputAsync(Python, Prerequisite.PythonWithKazoo(), "-", outside.Silo.ZooKeeper, path);
        await Poll.UntilAsync(() => Shares() == "a:two b:two c:two d:two");
        await LeaveAsync(second);
        Assert.Empty(_workers);
        Assert.Empty(await session.GetChildrenAsync($"{path}/party", cancellationToken: Stop));
    }

    [Fact]
    public async Task WorkThatFails_EndsTheMembership_AndSaysSo()
    {
        await using ZNodeSession session = await outside.Client.OpenSessionAsync(cancellationToken: Stop);
        var partitioner = new WorkPartitioner(session, $"/{outside.NewName()}", Items, "one");

        await Assert.ThrowsAsync<InvalidDataException>(() =>
            partitioner.RunAsync(
                (item, token) => item == "c" ? throw new InvalidDataException() : Task.Delay(Timeout.Infinite, token),
                Stop
            )
        );
    }

    private (Task Run, CancellationTokenSource End) Join(ZNodeSession session, string path, string name)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        return (new WorkPartitioner(session, path, Items, name).RunAsync((item, token) => WorkAsync(name, item, token), end.Token), end);
    }

    private static async Task LeaveAsync((Task Run, CancellationTokenSource End) member)
    {
        await member.End.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => member.Run);
        member.End.Dispose();
    }

    private async Task WorkAsync(string name, string item, CancellationToken token)
    {
        Assert.True(_workers.TryAdd(item, name), $"{item} is with {_workers.GetValueOrDefault(item)} and {name}.");
        await Task.Delay(Timeout.Infinite, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Yield();
        _workers.TryRemove(item, out _);
    }

    private string Shares() =>
        string.Join(
            ' ',
            _workers.ToArray().OrderBy(worker => worker.Key, StringComparer.Ordinal).Select(worker => $"{worker.Key}:{worker.Value}")
        );
}
