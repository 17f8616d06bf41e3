using System.Formats.Tar;
using System.Text.Json.Nodes;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

/// <summary>Backs up three silos under write load and restores a cluster from the backup.</summary>
[Collection(nameof(OneCluster))]
public sealed class BackupTests(SharedCluster shared, PostgreSqlServer server)
{
    private const int Clients = 6;
    private const int RoundsMin = 10;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public Task ABackupOfThreeSilos_IsOfOnePoint_AndBecomesAClusterOfItsOwn() =>
        shared.RunAsync(async cluster =>
        {
            using var directory = new TemporaryDirectory();
            await cluster.CreateTopicAsync("chain-first", 1);
            await cluster.CreateTopicAsync("chain-second", 1);
            await cluster.CreateTopicAsync("backup-spread", 2);
            int requests = 0;
            var chains = new CausalChains(() => cluster.Nodes[Interlocked.Increment(ref requests) % TestCluster.NodeCount].Http!, Clients);
            await chains.CreateAsync(Cancelled);
            using var stop = new CancellationTokenSource();
            Task running = chains.RunAsync(stop.Token);
            await AwaitRoundsAsync(chains, RoundsMin);
            IReadOnlyList<int> before = chains.Done;
            byte[] archive = await BackUpAsync(cluster);
            IReadOnlyList<int> after = chains.Done;
            await AwaitRoundsAsync(chains, after.Max() + RoundsMin);
            await stop.CancelAsync();
            await running;

            string database = PostgreSqlServer.Pooled(await TestDatabase.CreateAsync(server));
            await UnpackAsync(archive, directory.Combine("restored"));
            await using SiloProcess restored = await StartAsync(directory.Combine("restored"), 7, database);
            Assert.Null(await chains.FindProblemAsync(restored.Http, before, after));
            await using SiloProcess joined = await StartAsync(directory.Combine("joined"), 8, database);
            Assert.Null(await chains.FindProblemAsync(joined.Http, before, after));
            await Poll.UntilAsync(() => IsSpreadAsync(joined.Http));
            await Poll.UntilAsync(() => AreCoordinatorsSpreadAsync(joined.Http, "__consumer_offsets"));
            await Poll.UntilAsync(() => AreCoordinatorsSpreadAsync(joined.Http, "__transaction_state"));
            await Poll.UntilAsync(() => restored.Output.Contains("spread over 2 silos", StringComparison.Ordinal));

            await UnpackAsync(archive, directory.Combine("twice"));
            (int exitCode, string output) = await SiloProcess.RunToExitAsync(directory.Combine("twice"), OptionsOf(9, database));
            Assert.Equal(1, exitCode);
            Assert.Contains("A backup is restored into an empty database", output, StringComparison.Ordinal);
        });

    private static async Task<bool> IsSpreadAsync(HttpClient http)
    {
        string topic = $"/v3/clusters/{(await ListAsync("/v3/clusters"))[0]!["cluster_id"]}/topics/backup-spread";
        JsonNode?[] replicas = [.. await ListAsync($"{topic}/partitions/0/replicas"), .. await ListAsync($"{topic}/partitions/1/replicas")];
        return replicas.Count(replica => (bool)replica!["is_in_sync"]!) == 4
            && replicas.Where(replica => (bool)replica!["is_leader"]!).DistinctBy(replica => (int)replica!["broker_id"]!).Count() == 2;

        async Task<JsonArray> ListAsync(string path) => JsonNode.Parse(await http.GetStringAsync(path, Cancelled))!["data"]!.AsArray();
    }

    private static async Task<bool> AreCoordinatorsSpreadAsync(HttpClient http, string topic)
    {
        JsonNode page = JsonNode.Parse(await http.GetStringAsync($"/v1/topics/{topic}/partitions?limit=100", Cancelled))!;
        int[] led = [.. page["items"]!.AsArray().CountBy(partition => (int?)partition!["leader"] ?? 0).Select(leader => leader.Value)];
        return led is [var first, var second] && Math.Abs(first - second) <= 1;
    }

    private static async Task AwaitRoundsAsync(CausalChains chains, int rounds)
    {
        await Poll.UntilAsync(() => chains.Done.Min() >= rounds);
    }

    private static async Task<byte[]> BackUpAsync(TestCluster cluster)
    {
        using HttpResponseMessage response = await cluster.Nodes[1].Http!.PostAsync("/v1/backups", null, Cancelled);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancelled));
        return await response.Content.ReadAsByteArrayAsync(Cancelled);
    }

    private static Task UnpackAsync(byte[] archive, string directory) =>
        TarFile.ExtractToDirectoryAsync(
            new MemoryStream(archive),
            Directory.CreateDirectory(directory).FullName,
            overwriteFiles: false,
            Cancelled
        );

    private static Task<SiloProcess> StartAsync(string directory, int node, string database) =>
        SiloProcess.StartAsync(directory, OptionsOf(node, database));

    private static string[] OptionsOf(int node, string database) =>
        [$"--StreamCoord:NodeId={node}", $"--StreamCoord:Cluster:ConnectionString={database}"];
}
