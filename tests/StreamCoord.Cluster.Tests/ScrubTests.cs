using System.Net;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests;

public sealed class ScrubTests(PostgreSqlServer server)
{
    [Fact]
    public async Task ASingleSilo_ReportsAFlipInItsLastHeader_AndReusesNoOffset()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        (string Topic, int Position)[] flips = [("offset", 7), ("length", 10), ("epoch", 15), ("magic", 16)];
        using var directory = new TemporaryDirectory();
        await using (SiloProcess first = await SiloProcess.StartAsync(directory.Path))
        {
            foreach ((string topic, _) in flips.Concat(flips))
            {
                await ImportAsync(first, topic);
            }
            await first.StopAsync();
        }
        foreach ((string topic, int position) in flips)
        {
            string path = Directory
                .GetFiles(directory.Combine("logs"), "*.log", SearchOption.AllDirectories)
                .Single(path => File.ReadAllText(path).Contains($"of-{topic}", StringComparison.Ordinal));
            byte[] bytes = await File.ReadAllBytesAsync(path, stop);
            bytes[(bytes.Length / 2) + position] ^= 0x10;
            await File.WriteAllBytesAsync(path, bytes, stop);
        }

        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);

        foreach ((string topic, _) in flips)
        {
            Assert.Contains(
                "\"from_offset\":1,\"to_offset\":2",
                await GetAsync($"/v1/topics/{topic}/partitions/0/verification"),
                StringComparison.Ordinal
            );
            Assert.Contains("\"first_offset\":2", await ImportAsync(silo, topic), StringComparison.Ordinal);
        }
        await Poll.ForAsync(
            () => GetAsync("/health/problems"),
            text => text.Contains("damaged records in 4 partition", StringComparison.Ordinal)
        );

        async Task<string> GetAsync(string target)
        {
            using HttpResponseMessage response = await silo.Http.GetAsync(new Uri(target, UriKind.Relative), stop);
            return await response.Content.ReadAsStringAsync(stop);
        }

        async Task<string> ImportAsync(SiloProcess to, string topic)
        {
            using var record = new StringContent($"of-{topic}");
            using HttpResponseMessage response = await to.Http.PutAsync(
                new Uri($"/v1/topics/{topic}/records:import", UriKind.Relative),
                record,
                stop
            );
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(stop);
        }
    }

    /// <summary>Truncating and refilling could not heal this, because no replica is whole.</summary>
    [Fact]
    public async Task ReplicasThatRotInDifferentPlaces_RepairEachOther_WithoutAReader()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(
            server,
            TestCluster.SelectedStore ?? StoreKind.Quorum,
            "--StreamCoord:Log:ScrubIntervalMs=2000"
        );
        string topicId = await cluster.CreateTopicAsync("rotting", 1);
        foreach (int number in Enumerable.Range(1, 4))
        {
            await cluster.SendUntilAsync(HttpMethod.Put, "/v1/topics/rotting/records:import", $"record-{number}", HttpStatusCode.OK);
        }
        byte[] whole = await File.ReadAllBytesAsync(SegmentOf(cluster.Node(1)), TestContext.Current.CancellationToken);

        foreach (ClusterNode node in cluster.Nodes)
        {
            using var segment = File.OpenHandle(SegmentOf(node), FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
            RandomAccess.Write(segment, "X"u8, whole.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes($"record-{node.Number}")));
        }

        await Poll.UntilAsync(() => cluster.Nodes.All(node => File.ReadAllBytes(SegmentOf(node)).AsSpan().SequenceEqual(whole)));
        await Task.WhenAll(cluster.Nodes.Select(node => RollBackTests.AwaitLogAsync(node, "were repaired from another copy")));

        string SegmentOf(ClusterNode node) => Assert.Single(node.FindSegments(topicId, 0));
    }
}
