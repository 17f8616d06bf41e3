using System.Diagnostics;
using System.Text.Json;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Kafka;

/// <summary>Measures a mirror between two silos on this machine: a backlog, the lag under load, and 1,000 quiet partitions.</summary>
internal sealed class MirrorLoad(SiloProcess source, SiloProcess target)
{
    private const int BacklogBatches = 1_500;
    private const int Rounds = 5;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess source = await SiloProcess.StartAsync(directory.Combine("source"));
        await using SiloProcess target = await SiloProcess.StartAsync(directory.Combine("target"));
        var load = new MirrorLoad(source, target);
        await load.MeasureBacklogAsync();
        await load.MeasureLagAsync();
        await load.MeasureQuietAsync();
    }

    // Returns MB/s, with five requests in flight.
    private static double Fill(SiloProcess silo, string topic)
    {
        using var link = new KafkaLink(silo.Kafka);
        link.EnsureReadyTopic(topic);
        var frame = new ProduceFrame(topic, ProduceFrame.Batch(1_000_000, 1_000));
        var watch = Stopwatch.StartNew();
        link.Produce(frame, 5, Limit.Requests(BacklogBatches));
        return BacklogBatches / watch.Elapsed.TotalSeconds;
    }

    private async Task MeasureBacklogAsync()
    {
        Fill(source, "backlog");
        JsonElement cluster = JsonElement.Parse(await target.Http.GetStringAsync("/v3/clusters")).GetProperty("data")[0];
        string topics = $"/v3/clusters/{cluster.GetProperty("cluster_id")}/topics";
        for (int round = 0; round < Rounds; round++)
        {
            double produced = Fill(target, "backlog");
            (await target.Http.DeleteAsync($"{topics}/backlog")).EnsureSuccessStatusCode();
            var watch = Stopwatch.StartNew();
            await FollowAsync("backlog");
            double copied = BacklogBatches / watch.Elapsed.TotalSeconds;
            Console.WriteLine($"Produce {produced:N0} MB/s, mirror {copied:N0} MB/s: {copied / produced:P0}");
            await FinishAsync();
            (await target.Http.DeleteAsync($"{topics}/backlog")).EnsureSuccessStatusCode();
        }
    }

    // From the source's acknowledgement of a record until a consumer has it here, beside 30 MB/s on another partition.
    private async Task MeasureLagAsync()
    {
        using KafkaLink writer = new(source.Kafka),
            loader = new(source.Kafka),
            reader = new(target.Kafka);
        writer.EnsureReadyTopic("live-probe");
        writer.EnsureReadyTopic("live-load");
        await FollowAsync("live-.*");
        (ProduceFrame probe, ProduceFrame load) = (new("live-probe", ProduceFrame.Batch()), new("live-load", ProduceFrame.Batch(300_000)));
        Task loading = Task.Run(async () =>
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
            for (int i = 0; i < 1_000 && await pace.WaitForNextTickAsync(); i++)
            {
                loader.Produce(load);
            }
        });
        var lags = new Latencies();
        for (long next = writer.EndOffset("live-probe"); !loading.IsCompleted; await Task.Delay(7))
        {
            reader.SendFetch("live-probe", next);
            writer.Produce(probe);
            var watch = Stopwatch.StartNew();
            next = reader.ReceiveFetch().NextOffset;
            lags.Add(watch.Elapsed);
        }
        await loading;
        lags.Report("Lag at 30 MB/s");
        await FinishAsync();
    }

    private async Task MeasureQuietAsync()
    {
        using var link = new KafkaLink(source.Kafka);
        for (int topic = 0; topic < 100; topic++)
        {
            link.EnsureTopic($"quiet-{topic}", 10);
            link.Produce(new ProduceFrame($"quiet-{topic}", ProduceFrame.Batch(), [.. Enumerable.Range(0, 10)]));
        }
        await ReportIdleAsync("Without a mirror");
        await FollowAsync("quiet-.*");
        await ReportIdleAsync("With 1,000 quiet partitions");
        var watch = Stopwatch.StartNew();
        await FinishAsync();
        Console.WriteLine($"Promoted in {watch.Elapsed.TotalSeconds:N1} s");
    }

    private async Task ReportIdleAsync(string state)
    {
        await Task.Delay(TimeSpan.FromSeconds(30));
        (double here, double there) = (CpuSeconds(target), CpuSeconds(source));
        await Task.Delay(TimeSpan.FromSeconds(20));
        Console.WriteLine(
            $"{state}: {(CpuSeconds(target) - here) / 20:P1} of a core, and {(CpuSeconds(source) - there) / 20:P1} at the source"
        );

        static double CpuSeconds(SiloProcess silo)
        {
            using var process = Process.GetProcessById(silo.Id);
            return process.TotalProcessorTime.TotalSeconds;
        }
    }

    private async Task FollowAsync(string topics)
    {
        using var body = new StringContent(
            $$"""{"source":{"bootstrap_servers":"{{source.Kafka}}"},"topics":["{{topics}}"]}""",
            null,
            "application/json"
        );
        (await target.Http.PutAsync("/v1/mirrors/old", body)).EnsureSuccessStatusCode();
        (await target.Http.PostAsync("/v1/mirrors/old:sync", null)).EnsureSuccessStatusCode();
    }

    private async Task FinishAsync()
    {
        (await target.Http.PostAsync("/v1/mirrors/old:promote", null)).EnsureSuccessStatusCode();
        (await target.Http.DeleteAsync("/v1/mirrors/old")).EnsureSuccessStatusCode();
    }
}
