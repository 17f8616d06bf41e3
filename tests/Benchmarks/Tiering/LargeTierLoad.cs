using System.Diagnostics;
using System.Formats.Tar;
using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Tiering;

/// <summary>Grows a partition to 20 GB in a directory. Measures its leader's memory, two new replicas, and a restore.</summary>
internal static class LargeTierLoad
{
    private const string Topic = "large";

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        string tier = directory.Combine("tier");
        string option = $"--StreamCoord:Tier:Location={tier}";
        await using (BenchmarkCluster cluster = await BenchmarkCluster.StartAsync(assembly, usesDatabase: false, option))
        {
            using KafkaLink link = cluster.Connect(1);
            link.EnsureTopic(Topic);
            await cluster.AwaitInSyncAsync(Topic);
            await GrowAsync(cluster.Silo(cluster.FindLeader(Topic)!.Value));
            await ReplicateAsync(link);

            await Task.WhenAll(Enumerable.Range(1, BenchmarkCluster.NodeCount).Select(cluster.KillAsync));
            cluster.Options = [option, "--StreamCoord:Backup:Schedule=@yearly"];
            await cluster.StartAllAsync();
            await Poll.UntilAsync(() => Directory.GetFiles(tier, "*.tar").Length > 0);
        }

        var archive = new FileInfo(Directory.GetFiles(tier, "*.tar")[0]);
        string data = Directory.CreateDirectory(directory.Combine("restored")).FullName;
        var watch = Stopwatch.StartNew();
        await TarFile.ExtractToDirectoryAsync(archive.FullName, data, overwriteFiles: false);
        await using SiloProcess restored = await SiloProcess.StartAsync(data, option);
        using var topic = new TieredTopic(restored, Topic);
        topic.Link.EnsureReadyTopic(Topic);
        topic.Fetch(await topic.AwaitAsync("start_offset", _ => true));
        Console.WriteLine($"From a backup of {archive.Length / 1e6:N0} MB to the first fetch: {watch.Elapsed.TotalSeconds:N1} s");
    }

    // Retention first holds the partition at 2 GB, so that both sizes are measured after the heap has settled.
    private static async Task GrowAsync(SiloProcess leader)
    {
        using var topic = new TieredTopic(leader, Topic);
        for (int round = 1; round <= 13; round++)
        {
            await topic.TierAsync(localBytes: 256_000_000, totalBytes: round <= 4 ? 2_000_000_000 : -1);
            topic.Fill(2_000);
            await Task.Delay(TimeSpan.FromSeconds(1));
            await topic.AwaitAsync("pending_bytes", bytes => bytes < 64 * 1024 * 1024);
            if (round is <= 4 or 13)
            {
                await Task.Delay(TimeSpan.FromSeconds(3));
                double rate = topic.Read(await topic.AwaitAsync("start_offset", _ => true));
                Console.WriteLine(
                    $"{await topic.AwaitAsync("remote_bytes", _ => true) / 1e9:N1} GB: read {rate:N0} MB/s; "
                        + $"at most {new ProcessTree(leader.Id).PeakResidentMegabytes():N0} MB resident"
                );
            }
        }
    }

    private static async Task ReplicateAsync(KafkaLink link)
    {
        var watch = Stopwatch.StartNew();
        link.Ask<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            new() { TimeoutMs = 30_000, Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [1, 2, 3] }] }] },
            0
        );
        await Poll.UntilAsync(() => link.Describe(Topic).Partitions[0].IsrNodes.Count == BenchmarkCluster.NodeCount);
        Console.WriteLine($"Two new replicas are in sync after {watch.Elapsed.TotalSeconds:N1} s");
    }
}
