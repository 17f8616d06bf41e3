using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Hosting;
using StreamCoord.Benchmarks.Client;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.Topics;

namespace StreamCoord.Benchmarks.Tables;

/// <summary>Builds tables from backlogs of Avro and plain JSON, and measures how soon a query sees an acknowledged record.</summary>
internal static class TableLoad
{
    private const int BatchRecords = 125;
    private const int DistinctBatches = 8_000;
    private const int InFlight = 32;
    private const int Queries = 200;

    private const string Schema = """
        {"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"customer","type":"string"},
        {"name":"amount","type":"double"},{"name":"count","type":"int"},{"name":"paid","type":"boolean"},
        {"name":"at","type":{"type":"long","logicalType":"timestamp-millis"}},{"name":"note","type":["null","string"]}]}
        """;

    private const string JsonSchema = """
        {"properties":{"id":{"type":"integer"},"customer":{"type":"string"},"amount":{"type":"number"},"count":{"type":"integer"},
         "paid":{"type":"boolean"},"at":{"type":"string","format":"date-time"},"note":{"type":"string"}}}
        """;

    /// <summary>Builds three tables at once from records of 900 kB, with a heap of 256 MiB.</summary>
    public static async Task RunLargeAsync(string assembly)
    {
        const int Records = 400;
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", "0x10000000");
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(data.Path);
        using IHost host = await ClientHost.StartAsync(data.Path);
        string[] topics = ["large-0", "large-1", "large-2"];
        (byte[] value, var random) = (new byte[900_000], new Random(1));
        foreach (string topic in topics)
        {
            await host.Client().Topics.CreateAsync(topic, 8);
            for (int i = 0; i < Records; i++)
            {
                // The last topic compresses, so that its files are merged.
                Array.Clear(value);
                random.NextBytes(topic == topics[^1] ? value.AsSpan(..300_000) : value);
                await host.Client().Topic<int, byte[]>(topic).ProduceAsync(i, value);
            }
        }
        await Task.WhenAll(topics.Select(topic => BuildAsync(silo, host.Client(), topic, Records)));
        Console.WriteLine($"Peak resident memory: {new ProcessTree(silo.Id).PeakResidentMegabytes():N0} MB.");
        await host.StopAsync();
        await silo.StopAsync();
    }

    /// <summary>With <paramref name="isAvroOnly"/>, it is short, and also runs on a silo that does not decode plain JSON.</summary>
    public static async Task RunAsync(string assembly, bool isAvroOnly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(data.Path);
        using IHost host = await ClientHost.StartAsync(data.Path);
        using var link = new KafkaLink(silo.Kafka);
        var random = new Random(1);
        byte[][] batches = [.. Enumerable.Range(0, DistinctBatches).Select(batch => BatchOf(batch, random, isJson: false))];
        byte[][] documents =
        [
            .. Enumerable.Range(0, isAvroOnly ? 0 : DistinctBatches).Select(batch => BatchOf(batch, random, isJson: true)),
        ];
        // The first backlog warms the silo up.
        foreach ((int round, int millions) in Enumerable.Index(isAvroOnly ? (int[])[2, 5, 5] : [2, 5, 5, 5, 5]))
        {
            bool isJson = !isAvroOnly && round % 2 == 1;
            string topic = $"{(isJson ? "json" : "avro")}-{round}";
            var subject = new { schema = isJson ? JsonSchema : Schema, schemaType = isJson ? "JSON" : "AVRO" };
            await host.Client().Topics.CreateAsync(topic, 1);
            (await silo.Http.PostAsJsonAsync($"/subjects/{topic}-value/versions", subject)).EnsureSuccessStatusCode();
            link.EnsureReadyTopic(topic);
            Produce(link, topic, isJson ? documents : batches, millions * 1_000_000 / BatchRecords);
            await BuildAsync(silo, host.Client(), topic, millions * 1_000_000);
        }
        foreach (int records in isAvroOnly ? [] : (int[])[BatchRecords, 200 * BatchRecords])
        {
            await QueryAsync(silo, link, "avro-0", batches, records);
        }
        await host.StopAsync();
        await silo.StopAsync();
    }

    private static async Task BuildAsync(SiloProcess silo, StreamCoordClient client, string topic, int records)
    {
        var server = new ProcessTree(silo.Id);
        (TimeSpan before, var watch, double megabytes) = (server.CpuTime(), Stopwatch.StartNew(), server.ResidentMegabytes());
        double mostMegabytes = megabytes;
        await client.Topics.AlterConfigsAsync(topic, [new ConfigChange(TopicConfigs.Table, "append", ConfigOperation.Set)]);
        JsonNode table;
        do
        {
            await Task.Delay(200);
            mostMegabytes = Math.Max(mostMegabytes, server.ResidentMegabytes());
            table = (await silo.Http.GetFromJsonAsync<JsonNode>($"/v1/topics/{topic}/table"))!["table"]!;
            Console.Write(table["problem"] is { } problem ? $"{problem}\n" : "");
        } while ((long)table["rows"]! < records);
        Console.WriteLine(
            $"{topic}, a backlog of {records:N0}: {records / watch.Elapsed.TotalSeconds:N0} records/s, "
                + $"{records / (server.CpuTime() - before).TotalSeconds:N0} per CPU second, memory from {megabytes:N0} to at most "
                + $"{mostMegabytes:N0} MB, {table["files"]} files with {(long)table["size_bytes"]! / records} bytes per row."
        );
    }

    // Each query follows the last at once, which is the worst case: the writer pauses between commits.
    private static async Task QueryAsync(SiloProcess silo, KafkaLink link, string topic, byte[][] batches, int records)
    {
        (var latencies, int stale) = (new Latencies(), 0);
        for (int query = 0; query < Queries; query++)
        {
            Produce(link, topic, batches, records / BatchRecords);
            long since = Stopwatch.GetTimestamp();
            JsonNode loaded = (await silo.Http.GetFromJsonAsync<JsonNode>($"/iceberg/v1/namespaces/default/tables/{topic}"))!;
            latencies.Add(Stopwatch.GetElapsedTime(since));
            stale += (string?)loaded["config"]!["streamcoord.fresh"] == "true" ? 0 : 1;
        }
        latencies.Report($"Acknowledged to visible, with {records:N0} records before each query ({stale} were not fresh)");
    }

    private static void Produce(KafkaLink link, string topic, byte[][] batches, int count)
    {
        for (int i = 0; i < count + InFlight; i++)
        {
            if (i >= InFlight)
            {
                link.ReceiveAcknowledgement();
            }
            if (i < count)
            {
                link.Send(new ProduceFrame(topic, batches[i % batches.Length]).Bytes);
            }
        }
    }

    private static byte[] DocumentOf(int id, long nowMs, Random random) =>
        System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                id,
                customer = $"customer-{random.Next(100_000):D6}",
                amount = random.Next(100_000) / 100.0,
                count = random.Next(10),
                paid = random.Next(2) == 0,
                at = $"{DateTimeOffset.FromUnixTimeMilliseconds(nowMs):yyyy-MM-ddTHH:mm:ss.fff}Z",
                note = $"Deliver parcel {random.GetHexString(16)} to the door at the back.",
            }
        );

    private static byte[] BatchOf(int batch, Random random, bool isJson)
    {
        using var builder = new RecordBatchBuilder();
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (int id in Enumerable.Range(batch * BatchRecords, BatchRecords))
        {
            if (isJson)
            {
                builder.Append(nowMs, Encoding.ASCII.GetBytes($"{id}"), DocumentOf(id, nowMs, random));
                continue;
            }
            using var value = new MemoryStream();
            value.Write([0, 0, 0, 0, 1]);
            var avro = new Avro.IO.BinaryEncoder(value);
            avro.WriteLong(id);
            avro.WriteString($"customer-{random.Next(100_000):D6}");
            avro.WriteDouble(random.Next(100_000) / 100.0);
            avro.WriteInt(random.Next(10));
            avro.WriteBoolean(random.Next(2) == 0);
            avro.WriteLong(nowMs);
            avro.WriteUnionIndex(1);
            avro.WriteString($"Deliver parcel {random.GetHexString(16)} to the door at the back.");
            builder.Append(nowMs, Encoding.ASCII.GetBytes($"{id}"), value.ToArray());
        }
        using RecordData built = builder.Build();
        return built.Bytes.ToArray();
    }
}
