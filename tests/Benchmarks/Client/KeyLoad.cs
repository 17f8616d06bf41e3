using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.Hosting;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.Topics;

namespace StreamCoord.Benchmarks.Client;

/// <summary>
/// Writes the same ten million keys to one partition with the key index and one without, in alternating rounds. Then looks keys up at
/// random, and writes on conditions, through the client library.
/// </summary>
internal static class KeyLoad
{
    private const int Keys = 10_000_000;
    private const int Rounds = 10;
    private const int BatchRecords = 125;
    private const int Writers = 64;
    private const int InFlight = 32;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);
    private static readonly byte[] Value = new byte[100];

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var data = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(data.Path);
        using IHost host = await ClientHost.StartAsync(data.Path);
        StreamCoordClient client = host.Client();
        await client.Topics.CreateAsync("plain", 1);
        await client.Topics.CreateAsync("keyed", 1, configs: new Dictionary<string, string> { [TopicConfigs.KeyIndex] = "true" });
        var server = new ProcessTree(silo.Id);
        Fill(silo, server);
        foreach (int readers in (int[])[32, 256])
        {
            Random[] keys = [.. Enumerable.Range(readers, readers).Select(seed => new Random(seed))];
            await MeasureAsync($"Lookups by {readers}", server, readers, reader => LookUpAsync(client, keys[reader].Next(Keys)));
        }
        await using Producer producer = client.CreateProducer();
        Offset[] last = [.. Enumerable.Range(0, Writers).Select(writer => new Offset(writer))];
        await MeasureAsync($"Conditional writes by {Writers}", server, Writers, async writer =>
            last[writer] = (
                await producer.ProduceAsync("keyed", new OutgoingRecord { Key = KeyOf(writer), Value = Value }, last[writer])
            ).Offset
        );
        await host.StopAsync();
        await silo.StopAsync();
    }

    private static void Fill(SiloProcess silo, ProcessTree server)
    {
        using var link = new KafkaLink(silo.Kafka);
        link.EnsureReadyTopic("plain");
        link.EnsureReadyTopic("keyed");
        Produce(link, server, "plain", round: 0);
        double beforeMegabytes = server.ResidentMegabytes();
        var results = new ResultTable();
        for (int round = 0; round < Rounds; round++)
        {
            foreach (string topic in round % 2 == 0 ? (string[])["plain", "keyed"] : ["keyed", "plain"])
            {
                (double rate, double cpuNs) = Produce(link, server, topic, round);
                results.Add("thousand records/s", topic, rate / 1_000);
                results.Add("silo CPU ns per record", topic, cpuNs);
            }
        }
        results.Print("Produce");
        Console.WriteLine(
            $"The silo's memory grew by {(server.ResidentMegabytes() - beforeMegabytes) * 1_048_576 / Keys:N1} bytes per key."
        );
    }

    // The CPU time includes the merges that follow, so that they do not slow the other topic's round.
    private static (double Rate, double CpuNs) Produce(KafkaLink link, ProcessTree server, string topic, int round)
    {
        const int Records = Keys / Rounds;
        ProduceFrame[] frames = [.. Enumerable.Range(round * Records, Records).Chunk(BatchRecords).Select(keys => FrameOf(topic, keys))];
        (TimeSpan before, var watch) = (server.CpuTime(), Stopwatch.StartNew());
        for (int i = 0; i < frames.Length + InFlight; i++)
        {
            if (i >= InFlight)
            {
                link.ReceiveAcknowledgement();
            }
            if (i < frames.Length)
            {
                link.Send(frames[i].Bytes);
            }
        }
        double rate = Records / watch.Elapsed.TotalSeconds;
        for (TimeSpan seen = TimeSpan.Zero; server.CpuTime() - seen > TimeSpan.FromMilliseconds(20); Thread.Sleep(200))
        {
            seen = server.CpuTime();
        }
        return (rate, (server.CpuTime() - before).TotalNanoseconds / Records);
    }

    private static ProduceFrame FrameOf(string topic, int[] keys)
    {
        using var builder = new RecordBatchBuilder();
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        Array.ForEach(keys, key => builder.Append(nowMs, KeyOf(key), Value));
        using RecordData batch = builder.Build();
        return new ProduceFrame(topic, batch.Bytes);
    }

    private static byte[] KeyOf(int number) => Encoding.ASCII.GetBytes($"account-{number:D8}");

    private static async Task LookUpAsync(StreamCoordClient client, int key)
    {
        ConsumedRecord? found = await client.Keys.ReadLatestAsync("keyed", KeyOf(key), partition: 0);
        if (found?.Offset.Value != key)
        {
            throw new InvalidOperationException($"Key {key} was found at offset {found?.Offset}.");
        }
    }

    // The first rounds warm both processes up.
    private static async Task MeasureAsync(string what, ProcessTree server, int callers, Func<int, Task> call)
    {
        for (int round = -2; round < 3; round++)
        {
            (TimeSpan before, var watch, var all) = (server.CpuTime(), Stopwatch.StartNew(), new Latencies());
            Array.ForEach(await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => RepeatAsync(caller, watch))), all.Add);
            if (round >= 0)
            {
                double cpuUs = (server.CpuTime() - before).TotalMicroseconds / all.Count;
                all.Report($"{what}: {all.Count / watch.Elapsed.TotalSeconds:N0}/s, silo CPU {cpuUs:N0} µs each");
            }
        }

        async Task<Latencies> RepeatAsync(int caller, Stopwatch watch)
        {
            var latencies = new Latencies();
            while (watch.Elapsed < Duration)
            {
                long since = Stopwatch.GetTimestamp();
                await call(caller);
                latencies.Add(Stopwatch.GetElapsedTime(since));
            }
            return latencies;
        }
    }
}
