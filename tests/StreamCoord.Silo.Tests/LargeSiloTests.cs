using System.Buffers.Binary;
using System.Text.Json;
using StreamCoord.Log;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Silo.Tests;

/// <summary>Tests that recovery, retention and compaction do not depend on what else a silo stores.</summary>
public sealed class LargeSiloTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task ASilo_IsReadyOnlyAfterItsLongRecoveries_AndKeepsFromRetentionOnlyWhatASlowBackupNeeds()
    {
        string[] options = ["--StreamCoord:Log:MaintenanceIntervalMs=100"];
        await using (SiloProcess first = await SiloProcess.StartAsync(_directory.Path, options))
        {
            // More than the buffers of a download hold.
            await ImportAsync(first, "large", kilobytes: 64_000);
            await ImportAsync(first, "small", kilobytes: 1);
            await first.KillAsync();
        }
        await using SiloProcess silo = await SiloProcess.StartAsync(_directory.Path, options);
        await Poll.UntilAsync(() => silo.Output.Contains(" serves ", StringComparison.Ordinal));
        Assert.Matches("(?s)Recovered 1 logs from a crash.* serves ", silo.Output);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/backups");
        using HttpResponseMessage backup = await silo.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Cancelled);
        await using Stream archive = await backup.Content.ReadAsStreamAsync(Cancelled);
        await archive.ReadExactlyAsync(new byte[1_000_000], Cancelled);
        await ConfigureAsync(silo, "large", "retention.ms", "1");
        await ConfigureAsync(silo, "small", "retention.ms", "1");

        await Poll.UntilAsync(async () => !await HasFirstRecordAsync(silo, "small"));
        Assert.True(await HasFirstRecordAsync(silo, "large"));
        using var rest = new MemoryStream();
        await archive.CopyToAsync(rest, Cancelled);
        Assert.InRange(rest.Length, 63_000_000, long.MaxValue);
        await Poll.UntilAsync(async () => !await HasFirstRecordAsync(silo, "large"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task TheHistoryOfZNodes_StaysWithinItsBytes_AndSaysSo()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(
            _directory.Path,
            "--StreamCoord:ZNodes:HistoryBytes=1000000",
            "--StreamCoord:ZNodes:CheckpointBytes=200000",
            "--StreamCoord:Log:CompactionIntervalMs=100"
        );
        for (int i = 0; i < 300; i++)
        {
            await SendAsync(silo, i == 0 ? HttpMethod.Post : HttpMethod.Put, "/v1/znodes/busy", new ByteArrayContent(new byte[100_000]));
        }

        await Poll.UntilAsync(() => MeasureSegments() < 3_000_000);
        await Poll.UntilAsync(async () => (await ReadProblemsAsync(silo)).Contains("ZNodes:HistoryBytes", StringComparison.Ordinal));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACompactionThatFallsBehind_IsAProblem_AndDelaysNeitherRetentionNorASmallTopic()
    {
        await using SiloProcess silo = await SiloProcess.StartAsync(
            _directory.Path,
            "--StreamCoord:Log:MaintenanceIntervalMs=100",
            "--StreamCoord:Log:CompactionIntervalMs=100",
            "--StreamCoord:Log:MaintenanceBytesPerSecond=65536"
        );
        // Records without a key are compacted away.
        foreach ((string topic, int kilobytes) in ((string, int)[])[("large", 30_000), ("small", 20), ("expiring", 1)])
        {
            await ImportAsync(silo, topic, kilobytes);
            await ConfigureAsync(silo, topic, topic == "expiring" ? "retention.ms" : "max.compaction.lag.ms", "1");
            await (topic == "expiring" ? Task.CompletedTask : ConfigureAsync(silo, topic, "cleanup.policy", "compact"));
        }

        await Poll.UntilAsync(async () => !await HasFirstRecordAsync(silo, "expiring") && !await HasFirstRecordAsync(silo, "small"));
        await Poll.UntilAsync(async () => (await ReadProblemsAsync(silo)).Contains("of topic 'large'", StringComparison.Ordinal));
        Assert.True(await HasFirstRecordAsync(silo, "large"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ThirtyThousandSegments_AreOpenedReadAndDeleted_WithFewDescriptors()
    {
        const int Segments = 30_000;
        string[] options = ["--StreamCoord:Log:MaintenanceIntervalMs=1000"];
        await using (SiloProcess first = await SiloProcess.StartAsync(_directory.Path))
        {
            await ImportAsync(first, "many", kilobytes: 1);
            Assert.Equal(0, await first.StopAsync());
        }
        // As a restore leaves them: without indexes and snapshots.
        string path = Directory
            .GetFiles(_directory.Combine("logs"), "*.log", SearchOption.AllDirectories)
            .Single(each => File.ReadAllBytes(each).AsSpan().IndexOf("vvvvvvvv"u8) >= 0);
        byte[] batch = await File.ReadAllBytesAsync(path, Cancelled);
        for (int offset = 1; offset < Segments; offset++)
        {
            BinaryPrimitives.WriteInt64BigEndian(batch, offset);
            await File.WriteAllBytesAsync(Path.Combine(Path.GetDirectoryName(path)!, LogLayout.SegmentName(new(offset))), batch, Cancelled);
        }
        await using var silo = SiloProcess.Launch(new SiloPlace("127.0.0.1", ["prlimit", "--nofile=1024"]), _directory.Path, options);
        await silo.AwaitServingAsync(_directory.Path);

        for (long offset = 0; offset < Segments; )
        {
            JsonElement page = await silo.Http.GetFromJsonAsync<JsonElement>(
                $"/v1/topics/many/partitions/0/records?offset={offset}",
                Cancelled
            );
            Assert.Equal(offset, page.GetProperty("records")[0].GetProperty("offset").GetInt64());
            offset = page.GetProperty("next_offset").GetInt64();
        }
        await ImportAsync(silo, "many", kilobytes: 1);
        await ConfigureAsync(silo, "many", "retention.ms", "1");

        await Poll.UntilAsync(() => Directory.GetFiles(Path.GetDirectoryName(path)!, "*.log").Length == 1);
        Assert.DoesNotContain("Too many open files", silo.Output, StringComparison.Ordinal);
        Assert.Equal(0, await silo.StopAsync());
    }

    private static async Task<string> ReadProblemsAsync(SiloProcess silo)
    {
        using HttpResponseMessage response = await silo.Http.GetAsync("/health/problems", Cancelled);
        return await response.Content.ReadAsStringAsync(Cancelled);
    }

    private static Task ImportAsync(SiloProcess silo, string topic, int kilobytes) =>
        SendAsync(
            silo,
            HttpMethod.Put,
            $"/v1/topics/{topic}/records:import",
            new StringContent(string.Join('\n', Enumerable.Repeat(new string('v', 1_000), kilobytes)))
        );

    private static async Task ConfigureAsync(SiloProcess silo, string topic, string name, string value)
    {
        JsonElement clusters = await silo.Http.GetFromJsonAsync<JsonElement>("/v3/clusters", Cancelled);
        string path = $"/v3/clusters/{clusters.GetProperty("data")[0].GetProperty("cluster_id")}/topics/{topic}/configs/{name}";
        await SendAsync(silo, HttpMethod.Put, path, JsonContent.Create(new { value }));
    }

    private static async Task SendAsync(SiloProcess silo, HttpMethod method, string path, HttpContent content)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content };
        using HttpResponseMessage response = await silo.Http.SendAsync(request, Cancelled);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Cancelled));
    }

    private static async Task<bool> HasFirstRecordAsync(SiloProcess silo, string topic) =>
        (await silo.Http.GetStringAsync($"/v1/topics/{topic}/partitions/0/records?offset=earliest&max_bytes=1", Cancelled)).Contains(
            "\"offset\":0,",
            StringComparison.Ordinal
        );

    // A file may be deleted during the listing.
    private long MeasureSegments() =>
        new DirectoryInfo(_directory.Path).EnumerateFiles("*.log", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);
}
