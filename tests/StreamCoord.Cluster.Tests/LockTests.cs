using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Cluster.Tests;

/// <summary>Cuts off each silo while kazoo, Curator and C# clients hold locks on all three, wherever the cluster's roles are.</summary>
public sealed class LockTests(PostgreSqlServer server, ITestOutputHelper output)
{
    private const int LongSessionMs = 10_000;

    private static readonly int[] SessionsMs = [4_000, LongSessionMs];

    /// <summary>The silos are counted from the quorum's leader. These are all the ways in which three roles can share silos.</summary>
    [Theory, Store(StoreKind.Quorum)]
    [InlineData(0, 0)]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(1, 1)]
    [InlineData(1, 2)]
    public Task OnAQuorum_ALockHasOneHolder(int treeLeader, int controller) => CutEachAsync(StoreKind.Quorum, treeLeader, controller);

    [Theory, Store(StoreKind.PostgreSql)]
    [InlineData(0, 0)]
    [InlineData(0, 1)]
    public Task OnPostgreSql_ALockHasOneHolder(int treeLeader, int controller) =>
        CutEachAsync(StoreKind.PostgreSql, treeLeader, controller);

    /// <summary>Here no write or sync shows the tree's leader that it is cut off.</summary>
    [Fact, Store(StoreKind.Quorum)]
    public Task OnAnIdleLeader_ALockHasOneHolder() => CutEachAsync(StoreKind.Quorum, treeLeader: 0, controller: 1, LockLibrary.Kazoo);

    private static async Task PlaceAsync(TestCluster cluster, ClusterNode treeLeader, ClusterNode controller)
    {
        using IHost host = await Leaders.ConnectAsync(cluster);
        ITopicGrain tree = host.Services.GetRequiredService<IGrainFactory>().GetGrain<ITopicGrain>(IZNodeTreeGrain.TreeName);
        // The tree's leader usually wins the controller's election.
        await LeadAsync(controller);
        await Poll.UntilAsync(async () =>
        {
            HttpAnswer znode = await cluster.SendUntilAsync(HttpMethod.Get, "/v1/znodes/controller?sync=true", null, HttpStatusCode.OK);
            using JsonDocument elected = JsonDocument.Parse(znode.Json.GetProperty("text").GetString()!);
            if (elected.RootElement.GetProperty("brokerid").GetInt32() == controller.Number)
            {
                return true;
            }
            await TestCluster.SendAsync(controller, HttpMethod.Delete, "/v1/znodes/controller");
            return false;
        });
        await LeadAsync(treeLeader);
        await host.StopAsync();

        Task LeadAsync(ClusterNode leader) =>
            tree.ElectAsync(0, [.. cluster.Nodes.OrderBy(node => node != leader).Select(node => new NodeId(node.Number))]);
    }

    private static async Task<string> AskForStatusAsync(ClusterNode node)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPEndPoint.Parse(node.ZooKeeper!));
        await client.GetStream().WriteAsync("srvr"u8.ToArray());
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadToEndAsync();
    }

    private async Task CutEachAsync(StoreKind kind, int treeLeader, int controller, LockLibrary? only = null)
    {
        await using TestCluster cluster = await TestCluster.StartWithNetworkAsync(server, kind, "--StreamCoord:Orleans:TrustNetwork=true");
        Assert.SkipWhen(cluster.Network is null, "This process may not cut the network.");
        try
        {
            for (int cut = 0; cut < TestCluster.NodeCount; cut++)
            {
                await cluster.AwaitWholeAsync();
                int first = kind == StoreKind.Quorum ? await cluster.Quorum.FindLeaderAsync() - 1 : 0;
                ClusterNode[] nodes = [.. cluster.Nodes.Skip(first), .. cluster.Nodes.Take(first)];
                await PlaceAsync(cluster, nodes[treeLeader], nodes[controller]);
                output.WriteLine($"Silo {cut} is cut off: {await CutAsync(cluster, nodes[cut], $"/cut-{cut}", only)}");
            }
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    private static async Task<string> CutAsync(TestCluster cluster, ClusterNode isolated, string folder, LockLibrary? only)
    {
        await using var claims = new LockClaims();
        await claims.StartAsync(cluster);
        HeldLock[] locks =
        [
            .. from library in Enum.GetValues<LockLibrary>()
            where library == (only ?? library)
            from node in cluster.Nodes
            from sessionMs in SessionsMs
            let path = $"{folder}/{library}-{node.Number}-{sessionMs}"
            select new HeldLock(library, node, sessionMs, path, claims.Claim(library, node, path, sessionMs)),
        ];
        await Poll.UntilAsync(() => locks.All(held => held.Holder.Holds));
        ClusterNode healthy = cluster.Nodes.First(node => node != isolated);
        Dictionary<HeldLock, LockBelief> rivals = locks.ToDictionary(
            held => held,
            held => claims.Claim(held.Library, healthy, held.Path, 40_000)
        );
        foreach (HeldLock held in locks)
        {
            await TestCluster.AwaitAnswerAsync(healthy, $"/v1/znodes{held.Path}?view=children", "\"children\":\\[\"[^\"]+\",");
        }

        Func<Task> heal = await cluster.Network!.CutAsync(NetworkCuts.Isolate(isolated.Number));
        long cutAt = Stopwatch.GetTimestamp();
        await Poll.UntilAsync(() => locks.All(held => held.Node != isolated || rivals[held].From is not null), pauseMsMax: 100);
        string status = await AskForStatusAsync(isolated);
        HttpAnswer? listed = await TestCluster.SendAsync(isolated, HttpMethod.Get, "/v1/locks");
        await heal();

        Dictionary<string, double> gaps = locks
            .Where(held => rivals[held].From is not null)
            .ToDictionary(held => held.Path, held => Stopwatch.GetElapsedTime(held.Holder.Until, rivals[held].From!.Value).TotalSeconds);
        Assert.All(gaps, gap => Assert.True(gap.Value > 0, $"{gap.Key} had two holders for {-gap.Value:0.0} s."));
        Assert.Equal("This ZooKeeper instance is not currently serving requests\n", status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, listed?.Status);
        ILookup<int, HeldLock> others = locks.Where(held => held.Node != isolated).ToLookup(held => held.SessionMs);
        Assert.All(others[LongSessionMs], held => Assert.True(held.Holder.Holds, $"{held.Path} was lost on a healthy silo."));
        return $"at least {gaps.Values.Min():0.0} s between holders, all taken in {Stopwatch.GetElapsedTime(cutAt).TotalSeconds:0} s. "
            + string.Join(
                ' ',
                others.Select(same =>
                    $"{same.Key} ms on healthy silos: {same.Count(held => held.Holder.Holds)} of {same.Count()} kept, "
                    + $"{same.Count(held => held.Holder.WasInterrupted)} interrupted."
                )
            );
    }

    private sealed record HeldLock(LockLibrary Library, ClusterNode Node, int SessionMs, string Path, LockBelief Holder);
}
