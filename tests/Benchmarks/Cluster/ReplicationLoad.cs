using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Compares producing to three replicas with acks=all against a standalone silo. Like the Java client, it uses one connection per leader
/// with five requests in flight, each with a batch for all of that leader's partitions. The standalone silo gets the same connections and
/// requests. CPU time excludes PostgreSQL.
/// </summary>
internal static class ReplicationLoad
{
    private const int Rounds = 3;
    private const int InFlight = 5;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarmUpPerSilo = TimeSpan.FromSeconds(4);

    public static async Task RunAsync(BenchmarkCluster cluster)
    {
        using var data = new TemporaryDirectory();
        await using SiloProcess single = await SiloProcess.StartAsync(data.Path);
        var table = new ResultTable();
        await CompareAsync(cluster, single, table, "1 partition, 64 KiB batches", 1, ProduceFrame.Batch(64 * 1024));
        await CompareAsync(cluster, single, table, "48 partitions, 1 KiB batches", 48, ProduceFrame.Batch(1024));
        table.Print("Workload");
    }

    private static async Task CompareAsync(
        BenchmarkCluster cluster,
        SiloProcess single,
        ResultTable table,
        string row,
        int partitions,
        byte[] batch
    )
    {
        string topic = $"rate{partitions}";
        using var link = new KafkaLink(single.Kafka);
        link.EnsureTopic(topic, partitions);
        await cluster.CreateTopicAsync(topic, partitions);
        Producer[] producers =
        [
            .. cluster
                .Describe(topic)
                .GroupBy(partition => partition.LeaderId, partition => partition.PartitionIndex)
                .Select(leader => new Producer(cluster.Silo(leader.Key).Kafka, new ProduceFrame(topic, batch, [.. leader]))),
        ];
        Target[] targets =
        [
            new("One silo", [single.Id], [.. producers.Select(producer => producer with { Endpoint = single.Kafka })]),
            new("Three replicas", cluster.ProcessIds, producers),
        ];
        Array.ForEach(targets, target => Produce(target, target.ProcessIds.Length * WarmUpPerSilo));
        for (int round = 0; round < Rounds; round++)
        {
            foreach (Target target in targets)
            {
                (Transfer transfer, Cost cost) = Cost.Of(new ProcessTree(target.ProcessIds), () => Produce(target, Duration));
                transfer.Report(row, cost, (name, value) => table.Add(name, target.Name, value));
                if (!cluster.IsInSync(topic))
                {
                    throw new InvalidOperationException($"A replica of {topic} fell out of sync, so the result is invalid.");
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

    private sealed record Target(string Name, int[] ProcessIds, Producer[] Producers);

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
