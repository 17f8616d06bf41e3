using System.Diagnostics;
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
    private const int Pairs = 160;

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
        foreach (int records in (int[])[150, 5_000])
        {
            foreach (CompressionCodec codec in (CompressionCodec[])[CompressionCodec.None, CompressionCodec.Lz4])
            {
                byte[] batch = Batch(codec, records);
                (ProduceFrame off, ProduceFrame on) = (new("off", batch), new("on", batch));
                double[] ratios =
                [
                    .. Enumerable
                        .Range(-Pairs / 4, Pairs + Pairs / 4)
                        .Select(pair => MeasurePair(link, off, on, pair))
                        .Skip(Pairs / 4)
                        .Order(),
                ];
                Console.WriteLine(
                    $"{codec}, {records} records per batch: validated ÷ not validated {ratios[Pairs / 2]:N3} "
                        + $"(quartiles {ratios[Pairs / 4]:N2}–{ratios[3 * Pairs / 4]:N2})"
                );
            }
        }
    }

    private static double MeasurePair(KafkaLink link, ProduceFrame off, ProduceFrame on, int pair) =>
        pair % 2 == 0 ? Measure(link, on) / Measure(link, off) : 1 / (Measure(link, off) / Measure(link, on));

    // Short, so that both halves of a pair find the machine in the same state.
    private static double Measure(KafkaLink link, ProduceFrame frame)
    {
        var watch = Stopwatch.StartNew();
        return link.Produce(frame, 5, Limit.FromNow(TimeSpan.FromMilliseconds(25))).Count / watch.Elapsed.TotalSeconds;
    }

    private static byte[] Batch(CompressionCodec codec, int records)
    {
        using var builder = new RecordBatchBuilder { Codec = codec };
        for (int i = 0; i < records; i++)
        {
            byte[] value = [0, 0, 0, 0, 1, .. Encoding.ASCII.GetBytes($"{Guid.NewGuid(), 95}")];
            builder.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), NullableBytes.Null, value);
        }
        using RecordData batch = builder.Build();
        return batch.Bytes.ToArray();
    }
}
