using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>
/// Measures three silos on one machine over the Kafka protocol: latency, failover time, catch-up time, and the time to elect
/// leaders for many partitions.
/// </summary>
internal static class ClusterLoad
{
    private const int Rounds = 3;
    private const int Kills = 21;
    private const int IdleRounds = 8;
    private const int Stops = 6;
    private const string Topic = "replicated";

    /// <summary>Runs the named measurements or, if none is named, all. The word "postgresql" selects that store.</summary>
    public static async Task RunAsync(string assembly, IReadOnlyCollection<string> what)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        bool usesDatabase = what.Contains("postgresql");
        long since = Stopwatch.GetTimestamp();
        await using BenchmarkCluster cluster = await StartAsync(usesDatabase);
        TimeSpan start = Stopwatch.GetElapsedTime(since);
        (string, Func<BenchmarkCluster, Task>)[] all =
        [
            ("start", _ => Console.Out.WriteLineAsync($"first start to the first replicated record: {start.TotalSeconds:N1} s")),
            ("idle", _ => MeasureIdleAsync(cluster, usesDatabase)),
            ("latency", MeasureLatencyAsync),
            ("kill", MeasureKillsAsync),
            ("stop", MeasureStopsAsync),
            ("catchup", MeasureCatchUpAsync),
            ("partitions", MeasurePartitionsAsync),
            ("move", LeadershipMoveLoad.RunAsync),
            ("grow", ScaleOutLoad.RunAsync),
        ];
        foreach ((string name, Func<BenchmarkCluster, Task> measure) in all)
        {
            if (what.Count == (usesDatabase ? 1 : 0) || what.Contains(name))
            {
                await measure(cluster);
            }
        }
    }

    private static async Task<BenchmarkCluster> StartAsync(bool usesDatabase)
    {
        BenchmarkCluster cluster = await BenchmarkCluster.StartAsync(SiloProcess.Assembly, usesDatabase);
        await cluster.CreateTopicAsync(Topic, 1);
        await AppendAsync(cluster);
        return cluster;
    }

    // Both clusters run at the same time, so that the machine's noise affects them equally. The first rounds include JIT compilation.
    private static async Task MeasureIdleAsync(BenchmarkCluster cluster, bool usesDatabase)
    {
        await using BenchmarkCluster other = await StartAsync(usesDatabase);
        await CreateManyPartitionsAsync(other);
        await ReportAsync("three silos", IdleRounds);
        await Task.WhenAll(cluster.KillAsync(BenchmarkCluster.NodeCount), other.KillAsync(BenchmarkCluster.NodeCount));
        await ReportAsync("two silos while the third is down", IdleRounds / 2);
        await cluster.StartAsync(BenchmarkCluster.NodeCount);
        await cluster.AwaitInSyncAsync(Topic);

        async Task ReportAsync(string what, int rounds)
        {
            const int Seconds = 20;
            (ProcessTree few, ProcessTree many) = (new(cluster.ProcessIds), new(other.ProcessIds));
            for (int round = 0; round < rounds; round++)
            {
                (TimeSpan fewBefore, TimeSpan manyBefore) = (few.CpuTime(), many.CpuTime());
                await Task.Delay(TimeSpan.FromSeconds(Seconds));
                Console.WriteLine(
                    $"idle CPU of {what}, ms/s: one partition {(few.CpuTime() - fewBefore).TotalMilliseconds / Seconds:N1}, "
                        + $"5,000 more {(many.CpuTime() - manyBefore).TotalMilliseconds / Seconds:N1}"
                );
            }
        }
    }

    private static async Task<string[]> CreateManyPartitionsAsync(BenchmarkCluster cluster)
    {
        string[] topics = [.. Enumerable.Range(0, 5).Select(i => $"many{i}")];
        foreach (string topic in topics)
        {
            await cluster.CreateTopicAsync(topic, 1_000);
        }
        return topics;
    }

    private static Task MeasureLatencyAsync(BenchmarkCluster cluster)
    {
        using KafkaLink link = cluster.Connect(cluster.FindLeader(Topic)!.Value);
        for (int round = 0; round < Rounds; round++)
        {
            Pace(link, Topic, TimeSpan.FromSeconds(10)).Report("produce with three replicas at 1,000 records/s, flushed");
        }
        return Task.CompletedTask;
    }

    // Sends one record per millisecond without waiting for responses. Latency is measured from the scheduled send time.
    private static Latencies Pace(KafkaLink link, string topic, TimeSpan duration)
    {
        byte[] frame = new ProduceFrame(topic, ProduceFrame.Batch()).Bytes;
        int count = (int)duration.TotalMilliseconds;
        long begun = Stopwatch.GetTimestamp();
        var latencies = new Latencies();
        var receiving = new Thread(() =>
        {
            for (int i = 0; i < count; i++)
            {
                link.ReceiveAcknowledgement();
                latencies.Add(Stopwatch.GetElapsedTime(begun) - TimeSpan.FromMilliseconds(i));
            }
        });
        receiving.Start();
        for (int i = 0; i < count; i++)
        {
            while (Stopwatch.GetElapsedTime(begun).TotalMilliseconds < i)
            {
                Thread.Sleep(1); // A shorter wait would spin on a CPU that the silos need.
            }
            link.Send(frame);
        }
        receiving.Join();
        return latencies;
    }

    // Kills the partition's leader, a follower and the Raft leader in turn.
    private static async Task MeasureKillsAsync(BenchmarkCluster cluster)
    {
        var latencies = new Latencies();
        for (int kill = 0; kill < Kills; kill++)
        {
            await cluster.AwaitHealthyAsync();
            (int leader, int? raftLeader) = (cluster.FindLeader(Topic)!.Value, cluster.FindRaftLeader());
            int victim = new[] { leader, leader % BenchmarkCluster.NodeCount + 1, raftLeader ?? leader }[kill % 3];
            long since = Stopwatch.GetTimestamp();
            await cluster.KillAsync(victim);
            await AppendAsync(cluster);
            TimeSpan outage = Stopwatch.GetElapsedTime(since);
            latencies.Add(outage);
            string role = (victim == leader ? "leader" : "follower") + (victim == raftLeader ? " and Raft leader" : "");
            Console.WriteLine($"{role}: {outage.TotalMilliseconds:N0} ms");
            await cluster.StartAsync(victim);
            await cluster.AwaitInSyncAsync(Topic);
        }
        latencies.Report($"kill -9 of a silo to the next acknowledged record, {Kills} times");
    }

    private static async Task MeasureStopsAsync(BenchmarkCluster cluster)
    {
        var latencies = new Latencies();
        for (int stop = 0; stop < Stops; stop++)
        {
            int leader = cluster.FindLeader(Topic)!.Value;
            Task stopping = cluster.StopAsync(leader);
            TimeSpan longest = TimeSpan.Zero;
            while (!stopping.IsCompleted)
            {
                long since = Stopwatch.GetTimestamp();
                await AppendAsync(cluster);
                longest = Stopwatch.GetElapsedTime(since) > longest ? Stopwatch.GetElapsedTime(since) : longest;
            }
            await stopping;
            latencies.Add(longest);
            await cluster.StartAsync(leader);
            await cluster.AwaitInSyncAsync(Topic);
        }
        latencies.Report($"SIGTERM of the leader: longest produce latency, {Stops} times");
    }

    // Like a real client, uses metadata to decide where to retry, whatever the error.
    private static async Task AppendAsync(BenchmarkCluster cluster)
    {
        while (true)
        {
            try
            {
                if (cluster.FindLeader(Topic) is { } leader)
                {
                    using KafkaLink link = cluster.Connect(leader);
                    link.Produce(new ProduceFrame(Topic, ProduceFrame.Batch()));
                    return;
                }
            }
            catch (Exception failure) when (failure is IOException or SocketException or InvalidOperationException)
            {
                // The silo is down or not ready yet.
            }
            await Task.Delay(5);
        }
    }

    private static async Task MeasureCatchUpAsync(BenchmarkCluster cluster)
    {
        const long Bytes = 1_000_000_000;
        int leader = cluster.FindLeader(Topic)!.Value;
        using KafkaLink link = cluster.Connect(leader);
        (await Task.Run(() => Pace(link, Topic, TimeSpan.FromSeconds(10)))).Report("produce at 1,000 records/s, with all replicas");
        int follower = leader % BenchmarkCluster.NodeCount + 1;
        await cluster.KillAsync(follower);
        await AppendAsync(cluster);
        var frame = new ProduceFrame(Topic, ProduceFrame.Batch(1_000_000));
        link.Produce(frame, 5, Limit.Requests(Bytes / frame.PayloadBytes));
        await cluster.StartAsync(follower);
        long since = Stopwatch.GetTimestamp();
        Task inSync = Task.Run(() => cluster.AwaitInSyncAsync(Topic));
        var latencies = new Latencies();
        while (!inSync.IsCompleted)
        {
            latencies = await Task.Run(() => Pace(link, Topic, TimeSpan.FromSeconds(1)));
        }
        TimeSpan took = Stopwatch.GetElapsedTime(since);
        latencies.Report("produce at 1,000 records/s while a replica catches up, last second");
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"the replica is in sync {took.TotalSeconds:N1} s after its silo is ready: {Bytes / took.TotalSeconds / 1e6:N0} MB/s"
            )
        );
    }

    private static async Task MeasurePartitionsAsync(BenchmarkCluster cluster)
    {
        string[] topics = await CreateManyPartitionsAsync(cluster);
        foreach (int node in Enumerable.Range(1, BenchmarkCluster.NodeCount))
        {
            await cluster.KillAsync(node);
        }
        long since = Stopwatch.GetTimestamp();
        await cluster.StartAllAsync();
        TimeSpan serving = Stopwatch.GetElapsedTime(since);
        foreach (string topic in topics)
        {
            await cluster.AwaitInSyncAsync(topic);
        }
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"5,000 partitions with three replicas, after kill -9 of all: silos ready after {serving.TotalSeconds:N1} s, "
                    + $"all replicas in sync after {Stopwatch.GetElapsedTime(since).TotalSeconds:N1} s"
            )
        );
    }
}
