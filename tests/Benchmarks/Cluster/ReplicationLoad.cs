using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Compares producing to three replicas with acks=all against a standalone silo, or against another build. Like the Java client, it uses
/// one connection per leader with five requests in flight, each with a batch for all of that leader's partitions. The standalone silo gets
/// the same connections and requests. CPU time excludes PostgreSQL.
/// </summary>
internal static class ReplicationLoad
{
    // Many short rounds, because the machine's speed changes within seconds.
    private const int Rounds = 21;
    private const int InFlight = 5;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan WarmUpPerSilo = TimeSpan.FromSeconds(4);

    private static readonly Load[] Loads =
    [
        new("1 partition, 64 KiB batches", 1, 64 * 1024),
        new("48 partitions, 1 KiB batches", 48, 1024),
    ];

    /// <summary>Compares a cluster against a standalone silo.</summary>
    public static async Task RunAsync(BenchmarkCluster cluster)
    {
        using var data = new TemporaryDirectory();
        await using SiloProcess single = await SiloProcess.StartAsync(data.Path);
        using var link = new KafkaLink(single.Kafka);
        var table = new ResultTable();
        foreach (Load load in Loads)
        {
            link.EnsureTopic(load.Topic, load.Partitions);
            Target replicated = await PrepareAsync("Three replicas", cluster, load);
            Producer[] producers = [.. replicated.Producers.Select(producer => producer with { Endpoint = single.Kafka })];
            Alternate(table, load, [new Target("One silo", [single.Id], producers, Cluster: null), replicated]);
        }
        table.Print("Workload");
    }

    /// <summary>Compares clusters of two builds, which run at the same time and take turns at the load.</summary>
    public static async Task CompareAsync(string baseline, string candidate, bool usesDatabase)
    {
        await using BenchmarkCluster first = await BenchmarkCluster.StartAsync(baseline, usesDatabase);
        await using BenchmarkCluster second = await BenchmarkCluster.StartAsync(candidate, usesDatabase);
        var table = new ResultTable();
        foreach (Load load in Loads)
        {
            Alternate(table, load, [await PrepareAsync("Baseline", first, load), await PrepareAsync("Candidate", second, load)]);
        }
        table.Print("Workload");
    }

    private static async Task<Target> PrepareAsync(string name, BenchmarkCluster cluster, Load load)
    {
        await cluster.CreateTopicAsync(load.Topic, load.Partitions);
        byte[] batch = ProduceFrame.Batch(load.BatchBytes);
        IEnumerable<Producer> producers = cluster
            .Describe(load.Topic)
            .GroupBy(partition => partition.LeaderId, partition => partition.PartitionIndex)
            .Select(leader => new Producer(cluster.Silo(leader.Key).Kafka, new ProduceFrame(load.Topic, batch, [.. leader])));
        return new Target(name, cluster.ProcessIds, [.. producers], cluster);
    }

    private static void Alternate(ResultTable table, Load load, Target[] targets)
    {
        Array.ForEach(targets, target => Produce(target, target.ProcessIds.Length * WarmUpPerSilo));
        for (int round = 0; round < Rounds; round++)
        {
            foreach (Target target in targets)
            {
                (Transfer transfer, Cost cost) = Cost.Of(new ProcessTree(target.ProcessIds), () => Produce(target, Duration));
                transfer.Report(load.Row, cost, (name, value) => table.Add(name, target.Name, value));
                if (target.Cluster?.IsInSync(load.Topic) == false)
                {
                    throw new InvalidOperationException($"A replica of {load.Topic} fell out of sync, so the result is invalid.");
                }
            }
            Array.Reverse(targets);
        }
    }

    private static Transfer Produce(Target target, TimeSpan duration)
    {
        var limit = Limit.FromNow(duration);
        Task<Transfer>[] threads =
        [
            .. target.Producers.Select(producer => Task.Factory.StartNew(() => producer.Run(limit), TaskCreationOptions.LongRunning)),
        ];
        var latencies = new Latencies();
        Array.ForEach(threads, thread => latencies.Add(thread.Result.Latencies));
        return new Transfer(threads.Sum(thread => thread.Result.SizeBytes), latencies);
    }

    private sealed record Load(string Row, int Partitions, int BatchBytes)
    {
        public string Topic => $"rate{Partitions}";
    }

    private sealed record Target(string Name, int[] ProcessIds, Producer[] Producers, BenchmarkCluster? Cluster);

    private sealed record Producer(string Endpoint, ProduceFrame Frame)
    {
        public Transfer Run(Limit limit)
        {
            using var link = new KafkaLink(Endpoint);
            Latencies latencies = link.Produce(Frame, InFlight, limit);
            return new Transfer(latencies.Count * Frame.PayloadBytes, latencies);
        }
    }
}
