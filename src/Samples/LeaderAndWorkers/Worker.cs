using StreamCoord.Client;
using StreamCoord.Client.Recipes;

namespace LeaderAndWorkers;

/// <summary>A worker process. Each worker handles its own regions, and one is also the leader.</summary>
internal sealed class Worker(StreamCoordClient client, string name, TextWriter output)
{
    private const string Root = "/samples/workers";
    private static readonly string[] Regions = ["asia", "africa", "america", "antarctica", "australia", "europe"];

    private readonly HashSet<string> _regions = [];

    public async Task RunAsync(CancellationToken stop = default)
    {
        // A worker that sends no heartbeat for this long is considered dead.
        await using ZNodeSession session = await client.OpenSessionAsync(new ZNodeSessionOptions { TimeoutMs = 4_000 }, stop);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(session.Lost, stop);
        var members = new GroupMembership(session, $"{Root}/members");
        await using IAsyncDisposable member = await members.JoinAsync(name, cancellationToken: stop);
        Task leading = new LeaderElection(session, $"{Root}/election", name).RunAsync(lost => LeadAsync(members, lost), ending.Token);
        Task working = new WorkPartitioner(session, $"{Root}/regions", Regions, name).RunAsync(WorkAsync, ending.Token);
        await Task.WhenAll(leading, working);
    }

    private async Task LeadAsync(GroupMembership members, CancellationToken lost)
    {
        await output.WriteLineAsync("leads", lost);
        while (true)
        {
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            IReadOnlyList<string> present = await members.ListAsync(_ => changed.TrySetResult(), lost);
            await output.WriteLineAsync($"members: {string.Join(", ", present.Order(StringComparer.Ordinal))}", lost);
            await changed.Task.WaitAsync(lost);
        }
    }

    private async Task WorkAsync(string region, CancellationToken lost)
    {
        Tell(regions => regions.Add(region));
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Tell(regions => regions.Remove(region));
    }

    private void Tell(Action<HashSet<string>> change)
    {
        lock (_regions)
        {
            change(_regions);
            output.WriteLine($"works on {_regions.Count} regions");
        }
    }
}
