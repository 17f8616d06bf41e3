using System.Diagnostics;
using System.Net.Http.Json;
using System.Text;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Server;
using StreamCoord.Topics;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>Produces the same batches with and without schema validation, in alternating pairs.</summary>
internal static class ValidationLoad
{
    private const int BatchRecords = 150;
    private const int Pairs = 6;

    public static async Task RunAsync()
    {
        await using StreamCoordServer server = await StreamCoordServer.StartAsync();
        using var http = new HttpClient { BaseAddress = server.HttpAddress };
        (await http.PostAsJsonAsync("/subjects/on-value/versions", new { schema = "\"bytes\"" })).EnsureSuccessStatusCode();
        using var link = new KafkaLink(server.BootstrapServers);
        link.EnsureReadyTopic("off");
        link.EnsureReadyTopic("on");
        string config = $"/v3/clusters/{server.ClusterId}/topics/on/configs/{TopicConfigs.ValueSchemaValidation}";
        (await http.PutAsJsonAsync(config, new { value = "true" })).EnsureSuccessStatusCode();
        foreach (CompressionCodec codec in (CompressionCodec[])[CompressionCodec.None, CompressionCodec.Lz4])
        {
            byte[] batch = Batch(codec);
            for (int pair = -1; pair <= Pairs; pair++)
            {
                string[] order = pair % 2 == 0 ? ["off", "on"] : ["on", "off"];
                Dictionary<string, double> rates = order.ToDictionary(
                    topic => topic,
                    topic => Measure(link, new ProduceFrame(topic, batch))
                );
                Console.WriteLine(
                    $"{codec}, {(pair < 1 ? "warm-up" : $"pair {pair}")}: {rates["off"]:N0} records/s, "
                        + $"validated {rates["on"]:N0} ({rates["on"] / rates["off"]:P0})"
                );
            }
        }
    }

    private static double Measure(KafkaLink link, ProduceFrame frame)
    {
        var watch = Stopwatch.StartNew();
        return link.Produce(frame, 5, Limit.FromNow(TimeSpan.FromMilliseconds(750))).Count * BatchRecords / watch.Elapsed.TotalSeconds;
    }

    private static byte[] Batch(CompressionCodec codec)
    {
        using var builder = new RecordBatchBuilder { Codec = codec };
        for (int i = 0; i < BatchRecords; i++)
        {
            byte[] value = [0, 0, 0, 0, 1, .. Encoding.ASCII.GetBytes($"{Guid.NewGuid(), 95}")];
            builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, value);
        }
        using RecordData batch = builder.Build();
        return batch.Bytes.ToArray();
    }
}
