using System.Net;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>
/// A cluster whose database is lost, restored or confused with another one, and one whose last in-sync disk is lost: no acknowledged record
/// or znode may be lost, and the cluster must serve again.
/// </summary>
[Store(StoreKind.PostgreSql)]
public sealed class DatabaseLossTests(PostgreSqlServer server, ITestOutputHelper output)
{
    [Fact]
    public async Task DatabaseThatKnowsLess_IsRefused_AndRecoveredFromTheDirectories()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(server, StoreKind.PostgreSql);
        try
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "recovered", TestSeed.Next());
            var loss = new DatabaseLoss(cluster);
            await loss.DumpAsync();
            // Node 3 becomes stale. It must not become leader, even if the database has lost that fact.
            await cluster.Node(3).TerminateAsync();
            await traffic.AwaitProgressAsync();
            await traffic.EndAsync();
            await cluster.Node(1).TerminateAsync();
            await cluster.Node(2).TerminateAsync();

            foreach (Func<Task> lose in new[] { loss.RestoreAsync, loss.EmptyAsync })
            {
                await lose();
                (int code, string refusal) = await RunToExitAsync(cluster, 3);
                Assert.Equal(1, code);
                Assert.Contains("streamcoord cluster recover", refusal, StringComparison.Ordinal);
            }
            output.WriteLine(await loss.RecoverAsync());
            await traffic.CheckAsync();
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    [Fact]
    public async Task LastInSyncDisk_ThatIsLostAfterPlannedStops_CostsNothing()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(server, StoreKind.PostgreSql);
        try
        {
            using Traffic traffic = await Traffic.BeginAsync(cluster, "eligible", TestSeed.Next());
            await cluster.Node(3).TerminateAsync();
            await traffic.AwaitProgressAsync();
            await traffic.EndAsync();
            await cluster.Node(2).TerminateAsync();
            await cluster.Node(1).TerminateAsync();
            cluster.Node(1).Wipe();

            cluster.Node(2).Start();
            cluster.Node(3).Start();
            await cluster.SendUntilAsync(
                HttpMethod.Put,
                "/v1/znodes/eligible-znode",
                "served again",
                HttpStatusCode.OK,
                HttpStatusCode.NotFound
            );
            cluster.Node(1).Start();
            await traffic.CheckAsync();
            Assert.Contains("as an eligible replica", cluster.FindLines("as an eligible replica"), StringComparison.Ordinal);
        }
        catch
        {
            cluster.PrintLogs();
            throw;
        }
    }

    private static Task<(int, string)> RunToExitAsync(TestCluster cluster, int node) =>
        SiloProcess.RunToExitAsync(cluster.Node(node).DataDirectory, [.. cluster.Node(node).Options]);
}
