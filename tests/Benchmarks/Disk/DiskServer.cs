using StreamCoord.Benchmarks.Cluster;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Partition = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponsePartition;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>A new server with its data on a volume, or three silos on three. Owns the processes and their data.</summary>
internal sealed class DiskServer(string[] volumes) : IAsyncDisposable
{
    private const int RetentionIntervalMs = 2_000;

    private readonly string[] _directories = Array.ConvertAll(volumes, volume => Path.Combine(volume, $"streamcoord-{Guid.NewGuid():N}"));
    private SiloProcess? _silo;
    private BenchmarkCluster? _cluster;
    private ServerProcess? _kafka;

    public string Kafka => _kafka?.Endpoint ?? FirstSilo!.Kafka;

    public string? ZooKeeper => FirstSilo?.ZooKeeper;

    /// <summary>That of the first server.</summary>
    public string DataDirectory => _directories[0];

    private SiloProcess? FirstSilo => _silo ?? _cluster?.Silo(1);

    public static bool IsKafka(string server) => server is "kafka" or "kafka-flushed";

    public async Task StartAsync(string server, DiskLoad load)
    {
        Array.ForEach(_directories, directory => Directory.CreateDirectory(directory));
        string[] options = load.Deletes ? [$"--StreamCoord:Log:MaintenanceIntervalMs={RetentionIntervalMs}"] : [];
        if (IsKafka(server))
        {
            string command =
                KafkaBrokers.CommandOf(1, QuorumAddresses.ChoosePorts(1)).Replace("{data}", DataDirectory, StringComparison.Ordinal)
                + $" --override log.retention.check.interval.ms={RetentionIntervalMs}"
                + (server == "kafka" ? "" : " --override log.flush.interval.messages=1");
            _kafka = new ServerProcess(command, "Kafka");
            _kafka.Start(_ => Describe("none"));
        }
        else if (load.NeedsCluster)
        {
            _cluster = new BenchmarkCluster(Path.GetFullPath(server)) { Options = options, DataDirectories = _directories };
            await _cluster.CreateAsync(usesDatabase: false);
            await _cluster.AwaitHealthyAsync();
            // Its moves would count as elections.
            await _cluster.PauseBalancerAsync();
        }
        else
        {
            SiloProcess.Assembly = Path.GetFullPath(server);
            _silo = await SiloProcess.StartAsync(DataDirectory, options);
        }
    }

    public async Task CreateTopicAsync(string name, int partitions, params (string Name, string Value)[] configs)
    {
        short replicas = _cluster is null ? (short)1 : (short)BenchmarkCluster.NodeCount;
        using var link = new KafkaLink(Kafka);
        link.EnsureTopic(name, partitions, replicas, configs);
        await Poll.UntilAsync(() =>
            Describe(name) is { Count: > 0 } all && all.All(partition => partition.ErrorCode == 0 && partition.IsrNodes.Count == replicas)
        );
    }

    public IReadOnlyList<Partition> Describe(string topic)
    {
        using var link = new KafkaLink(Kafka);
        return link.Describe(topic).Partitions;
    }

    public KafkaLink ConnectToLeader(string topic, int partition) =>
        new(_cluster?.EndpointOf(Math.Max(Describe(topic)[partition].LeaderId, 1)) ?? Kafka);

    public async ValueTask DisposeAsync()
    {
        await (_silo?.DisposeAsync() ?? default);
        await (_cluster?.DisposeAsync() ?? default);
        _kafka?.Dispose();
        Array.ForEach(_directories, directory => Directory.Delete(directory, recursive: true));
        BareDisk.FlushAll();
    }
}
