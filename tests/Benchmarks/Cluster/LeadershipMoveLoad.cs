using System.Diagnostics;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Kills a silo that leads 5,000 partitions and the quorum, and measures the time until all accept writes again.</summary>
internal static class LeadershipMoveLoad
{
    private const int PartitionsPerTopic = 1_000;

    private static readonly string[] Topics = [.. Enumerable.Range(0, 5).Select(i => $"moved{i}")];

    public static async Task RunAsync(BenchmarkCluster cluster)
    {
        int victim = cluster.FindRaftLeader() ?? 1;
        foreach (string topic in Topics)
        {
            Create(cluster, topic, victim);
            await cluster.AwaitInSyncAsync(topic);
            await WriteAsync(cluster, topic);
        }
        await cluster.AwaitHealthyAsync();
        int led = Topics.SelectMany(cluster.Describe).Count(partition => partition.LeaderId == victim);

        var since = Stopwatch.StartNew();
        await Task.WhenAll(Topics.Select(topic => WriteAsync(cluster, topic)));
        Console.WriteLine($"a record acknowledged by each partition, without a fault: {since.Elapsed.TotalSeconds:N1} s");

        since.Restart();
        await cluster.KillAsync(victim);
        while (Topics.SelectMany(cluster.Describe).Any(partition => partition.ErrorCode != 0 || partition.LeaderId == victim))
        {
            await Task.Delay(100);
        }
        TimeSpan listed = since.Elapsed;
        await Task.WhenAll(Topics.Select(topic => WriteAsync(cluster, topic)));
        Console.WriteLine(
            $"kill -9 of the leader of {led:N0} partitions: new leaders in the metadata after {listed.TotalSeconds:N1} s, "
                + $"a record acknowledged by each after {since.Elapsed.TotalSeconds:N1} s"
        );
    }

    private static void Create(BenchmarkCluster cluster, string name, int leader)
    {
        int[] others = [.. Enumerable.Range(1, BenchmarkCluster.NodeCount).Except([leader])];
        var topic = new CreateTopicsRequest.CreatableTopic
        {
            Name = name,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments =
            [
                .. Enumerable
                    .Range(0, PartitionsPerTopic)
                    .Select(i => new CreateTopicsRequest.CreatableReplicaAssignment
                    {
                        PartitionIndex = i,
                        BrokerIds = [leader, others[i % 2], others[1 - i % 2]],
                    }),
            ],
        };
        using KafkaLink link = cluster.Connect(leader);
        if (
            link.Ask<CreateTopicsRequest, CreateTopicsResponse>(new() { TimeoutMs = 120_000, Topics = [topic] }, 4).Topics
            is [{ ErrorCode: not 0 } refused]
        )
        {
            throw new InvalidOperationException($"Topic {name} was not created: {refused.ErrorMessage}");
        }
    }

    // Writes a record to every partition, and retries those that fail.
    private static async Task WriteAsync(BenchmarkCluster cluster, string topic)
    {
        HashSet<int> left = [.. Enumerable.Range(0, PartitionsPerTopic)];
        while (left.Count > 0)
        {
            await Task.Delay(50);
            IEnumerable<Task<int[]>> requests = cluster
                .Describe(topic)
                .Where(partition => partition.ErrorCode == 0 && left.Contains(partition.PartitionIndex))
                .GroupBy(partition => partition.LeaderId, partition => partition.PartitionIndex)
                .Select(led =>
                    Task.Factory.StartNew(() => Produce(led.Key, [.. led]), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                );
            left.ExceptWith((await Task.WhenAll(requests)).SelectMany(written => written));
        }

        int[] Produce(int leader, int[] partitions)
        {
            using KafkaLink link = cluster.Connect(leader);
            link.Send(new ProduceFrame(topic, ProduceFrame.Batch(), partitions).Bytes);
            ProduceResponse response = link.Receive<ProduceResponse>(ProduceFrame.Version);
            return [.. response.Responses[0].PartitionResponses.Where(each => each.ErrorCode == 0).Select(each => each.Index)];
        }
    }
}
