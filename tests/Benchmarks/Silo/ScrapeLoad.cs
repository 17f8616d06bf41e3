using System.Diagnostics;
using System.Text.Json;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Silo;

/// <summary>
/// Times <c>/metrics</c> on a silo with ACLs, whose partitions each have a record and have been closed for being idle. Each group lags in
/// all partitions of one topic.
/// </summary>
internal static class ScrapeLoad
{
    private const int Partitions = 10_000;
    private const int Groups = 1_000;
    private const int Rounds = 21;

    private static readonly ParallelOptions Concurrency = new() { MaxDegreeOfParallelism = 32 };

    public static async Task RunAsync(string assembly, int topics)
    {
        if (topics is < 1 or > Partitions || Partitions % topics != 0)
        {
            throw new UsageException($"The number of topics must divide {Partitions}.");
        }
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(
            directory.Path,
            "--StreamCoord:Authorization:Enabled=true",
            "--StreamCoord:Authorization:AllowIfNoAcl=true",
            "--StreamCoord:Log:IdleCloseMs=10000",
            // Retention would open logs while they are counted.
            "--StreamCoord:Log:MaintenanceIntervalMs=3600000"
        );
        await FillAsync(silo.Http, topics);
        // Only internal logs stay open.
        await Poll.ForAsync(
            () => ScrapeAsync(silo.Http),
            lines => Count(lines, "streamcoord_group_lag_seconds{") == Groups && OpenLogs(lines) < 10,
            TimeSpan.FromMinutes(10),
            lines => $"{Count(lines, "streamcoord_group_lag_seconds{")} lags, {OpenLogs(lines)} open logs"
        );
        string[] before = await ScrapeAsync(silo.Http);
        int sizes = Count(before, "streamcoord_topic_size_bytes{");
        Console.WriteLine($"{before.Count(line => !line.StartsWith('#')):N0} series, with {sizes:N0} sizes of topics");
        await MeasureAsync(silo.Http, "identity");
        await MeasureAsync(silo.Http, "gzip");
        Console.WriteLine($"Open logs: {OpenLogs(before)} before, {OpenLogs(await ScrapeAsync(silo.Http))} after");
    }

    private static async Task FillAsync(HttpClient http, int topics)
    {
        JsonElement clusters = await http.GetFromJsonAsync<JsonElement>("/v3/clusters");
        string path = $"/v3/clusters/{clusters.GetProperty("data")[0].GetProperty("cluster_id")}/topics";
        int each = Partitions / topics;
        await ForAllAsync(topics, i => (path, new { topic_name = $"topic-{i}", partitions_count = each }));
        await ForAllAsync(Partitions, i => ($"{path}/topic-{i / each}/records", new { partition_id = i % each }));
        await ForAllAsync(Groups, i => ($"/v1/groups/group-{i}/offsets", new { offsets = OffsetsOf($"topic-{i % topics}") }));

        IEnumerable<object> OffsetsOf(string topic) =>
            Enumerable
                .Range(0, each)
                .Select(partition => new
                {
                    topic,
                    partition,
                    offset = 0,
                });

        Task ForAllAsync(int count, Func<int, (string Path, object Body)> request) =>
            Parallel.ForAsync(0, count, Concurrency, async (i, stop) =>
            {
                (string target, object body) = request(i);
                using HttpResponseMessage response = await http.PostAsJsonAsync(target, body, stop);
                response.EnsureSuccessStatusCode();
            });
    }

    // The pauses outlast the exporter's cache, and together cover two surveys of the groups.
    private static async Task MeasureAsync(HttpClient http, string encoding)
    {
        (List<long> times, long sizeBytes) = ([], 0);
        for (int round = 0; round < Rounds; round++)
        {
            await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
            using var request = new HttpRequestMessage(HttpMethod.Get, "/metrics") { Headers = { { "Accept-Encoding", encoding } } };
            var watch = Stopwatch.StartNew();
            using HttpResponseMessage response = await http.SendAsync(request);
            times.Add(watch.ElapsedMilliseconds);
            sizeBytes = (await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync()).Length;
        }
        Console.WriteLine($"{encoding}: {times.Order().ElementAt(Rounds / 2)} ms ({times.Min()} to {times.Max()}), {sizeBytes:N0} bytes");
    }

    private static async Task<string[]> ScrapeAsync(HttpClient http)
    {
        await Task.Delay(TimeSpan.FromSeconds(1), TimeProvider.System);
        return (await http.GetStringAsync("/metrics")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static int Count(string[] lines, string prefix) => lines.Count(line => line.StartsWith(prefix, StringComparison.Ordinal));

    private static int OpenLogs(string[] lines) =>
        int.Parse(
            lines.First(line => line.StartsWith("streamcoord_log_open", StringComparison.Ordinal)).Split(' ')[1],
            System.Globalization.CultureInfo.InvariantCulture
        );
}
