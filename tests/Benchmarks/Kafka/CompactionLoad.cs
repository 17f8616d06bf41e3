using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>Measures produce latency before and while the silo compacts 1 GB in which every key occurs twice.</summary>
internal static class CompactionLoad
{
    private const int Records = 1_000_000;
    private const int RecordsPerBatch = 500;
    private const int ValueBytes = 1_000;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(data.Path);
        using var link = new KafkaLink(silo.Kafka);
        link.EnsureTopic("probe");
        link.EnsureTopic("compacted");
        await ConfigureAsync(silo, "segment.bytes", "250000000");
        Fill(link);

        var clock = Stopwatch.StartNew();
        Probe(link, () => clock.Elapsed.TotalSeconds > 5);
        Probe(link, () => clock.Elapsed.TotalSeconds > 15).Report("produce without compaction");

        await ConfigureAsync(silo, "cleanup.policy", "compact");
        clock.Restart();
        long readBefore = ReadBytes(silo);
        Probe(link, () => ReadBytes(silo) - readBefore > 8_000_000);
        Console.WriteLine($"compaction started {clock.Elapsed.TotalSeconds:N1} s after it was due");
        clock.Restart();
        Probe(link, () => silo.Output.Contains("compacted offsets", StringComparison.Ordinal))
            .Report($"produce during {clock.Elapsed.TotalSeconds:N0} s of compaction");
        await silo.StopAsync();
    }

    // Latency counts from the time a record was due, so a stall is charged to every record that it delays.
    private static Latencies Probe(KafkaLink link, Func<bool> isDone)
    {
        const int RecordsPerSecond = 200;
        var frame = new ProduceFrame("probe", ProduceFrame.Batch());
        var latencies = new Latencies();
        for (long due = Stopwatch.GetTimestamp(); !isDone(); due += Stopwatch.Frequency / RecordsPerSecond)
        {
            long from = due;
            while (Stopwatch.GetTimestamp() < due)
            {
                Thread.Sleep(1);
                from = Stopwatch.GetTimestamp();
            }
            link.Produce(frame);
            latencies.Add(Stopwatch.GetElapsedTime(from));
        }
        return latencies;
    }

    private static void Fill(KafkaLink link)
    {
        byte[] value = new byte[ValueBytes];
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        for (int first = 0; first < Records; first += RecordsPerBatch)
        {
            using var builder = new RecordBatchBuilder();
            for (int i = first; i < first + RecordsPerBatch; i++)
            {
                builder.Append(nowMs, BitConverter.GetBytes(i / 2), value);
            }
            using RecordData batch = builder.Build();
            link.Produce(new ProduceFrame("compacted", batch.Bytes));
        }
    }

    private static async Task ConfigureAsync(SiloProcess silo, string name, string value)
    {
        var clusters = await silo.Http.GetFromJsonAsync<JsonNode>("/v3/clusters");
        string path = $"/v3/clusters/{clusters!["data"]![0]!["cluster_id"]}/topics/compacted/configs/{name}";
        using HttpResponseMessage response = await silo.Http.PutAsJsonAsync(path, new { value });
        response.EnsureSuccessStatusCode();
    }

    // The first phase of compaction only reads, so the process's read counter is the first sign of it.
    private static long ReadBytes(SiloProcess silo) =>
        long.Parse(File.ReadLines($"/proc/{silo.Id}/io").First().Split(' ')[1], CultureInfo.InvariantCulture);
}
