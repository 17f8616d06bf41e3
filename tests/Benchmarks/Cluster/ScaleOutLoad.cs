using System.Diagnostics;
using System.Text.Json;
using Confluent.Kafka;
using StreamCoord.TestSupport;
using KafkaPartition = Confluent.Kafka.TopicPartition;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Grows three silos to five with the default throttle, while an idempotent producer writes to all partitions.</summary>
internal sealed class ScaleOutLoad(BenchmarkCluster cluster, IProducer<Null, byte[]> producer)
{
    private const string Topic = "grown";
    private const int Partitions = 300;
    private const int RecordBytes = 100_000;
    private const int RecordsPerPartition = 100;

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(20);

    private long _sent;

    public static async Task RunAsync(BenchmarkCluster cluster)
    {
        await cluster.CreateTopicAsync(Topic, Partitions);
        var config = new ProducerConfig
        {
            BootstrapServers = cluster.Silo(1).Kafka,
            EnableIdempotence = true,
            LingerMs = 0,
            SocketNagleDisable = true,
        };
        using IProducer<Null, byte[]> producer = new ProducerBuilder<Null, byte[]>(config).Build();
        await new ScaleOutLoad(cluster, producer).MeasureAsync();
    }

    private async Task MeasureAsync()
    {
        // The pause keeps the new silos' start, which takes this machine's cores, out of the measurement.
        await PostAsync("pause");
        await Task.WhenAll(cluster.StartAsync(4), cluster.StartAsync(5));
        for (int i = 0; i < RecordsPerPartition; i++)
        {
            await Task.WhenAll(Enumerable.Range(0, Partitions).Select(_ => SendAsync(RecordBytes)));
        }
        await ProduceAsync(
            "while warming up",
            Task.WhenAll(Task.Delay(Phase), AwaitAsync("/plan", plan => plan.GetProperty("moves_left").GetInt32() > 0))
        );
        await ProduceAsync("before", Task.Delay(Phase));
        await PostAsync("resume");
        await ProduceAsync(
            "during the moves",
            AwaitAsync("", status =>
                status.GetProperty("work") is var work
                && work.GetProperty("moves_left").GetInt32() == 0
                && work.GetProperty("waiting").GetString() is null
            )
        );
        await ProduceAsync("afterwards", Task.Delay(Phase));

        var partitions = cluster.Describe(Topic);
        Console.WriteLine($"replicas: {string.Join(' ', partitions.SelectMany(each => each.ReplicaNodes).Order().CountBy(node => node))}");
        Console.WriteLine($"leaders: {string.Join(' ', partitions.Select(each => each.LeaderId).Order().CountBy(node => node))}");
        Console.WriteLine($"{_sent} records acknowledged, {CountRecords()} read back");
    }

    // Any error that the client does not retry ends the benchmark.
    private async Task<double> SendAsync(int sizeBytes)
    {
        long since = Stopwatch.GetTimestamp();
        await producer.ProduceAsync(new KafkaPartition(Topic, (int)(_sent++ % Partitions)), new() { Value = new byte[sizeBytes] });
        return Stopwatch.GetElapsedTime(since).TotalMilliseconds;
    }

    private async Task ProduceAsync(string phase, Task until)
    {
        var watch = Stopwatch.StartNew();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        List<Task<double>> sends = [];
        while (!until.IsCompleted && await pace.WaitForNextTickAsync())
        {
            sends.Add(SendAsync(1_000));
        }
        await until;
        double[] ms = [.. (await Task.WhenAll(sends)).Order()];
        Console.WriteLine(
            $"produce {phase}, {watch.Elapsed.TotalSeconds:N0} s: p50 {ms[ms.Length / 2]:N1} ms, "
                + $"p95 {ms[ms.Length * 95 / 100]:N1} ms, p99 {ms[ms.Length * 99 / 100]:N1} ms"
        );
    }

    private async Task PostAsync(string action) =>
        (await cluster.Silo(1).Http.PostAsync($"/v1/balance:{action}", null)).EnsureSuccessStatusCode().Dispose();

    private Task AwaitAsync(string path, Func<JsonElement, bool> holds) =>
        Poll.UntilAsync(
            async () => holds(await cluster.Silo(1).Http.GetFromJsonAsync<JsonElement>($"/v1/balance{path}")),
            pauseMsMax: 1_000,
            limit: TimeSpan.FromMinutes(10)
        );

    private long CountRecords()
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = cluster.Silo(1).Kafka,
            GroupId = "unused",
            EnableAutoCommit = false,
            EnablePartitionEof = true,
            FetchQueueBackoffMs = 10,
            CheckCrcs = true,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new Confluent.Kafka.TopicPartitionOffset(Topic, partition, 0)));
        long count = 0;
        for (int ended = 0; ended < Partitions; )
        {
            (ended, count) = consumer.Consume().IsPartitionEOF ? (ended + 1, count) : (ended, count + 1);
        }
        return count;
    }
}
