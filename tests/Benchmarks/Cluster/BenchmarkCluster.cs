using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.Benchmarks.Kafka;
using StreamCoord.Grains.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;
using Partition = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponsePartition;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Three silos on one machine, with a quorum or PostgreSQL. Owns their processes. Not thread-safe.</summary>
internal sealed partial class BenchmarkCluster(string assembly) : IBrokerCluster, IAsyncDisposable
{
    public const int NodeCount = 3;

    private const string ScriptFolder = "db/postgresql/";

    private static int _startCount;

    private readonly TemporaryDirectory _directory = new();
    private readonly PostgreSqlServer _server = new();
    private readonly SiloProcess?[] _silos = new SiloProcess?[NodeCount + 2];
    private string _store = $"--StreamCoord:Cluster:Nodes={QuorumAddresses.Choose(NodeCount)}";

    /// <summary>Further options for the silos that start from now on.</summary>
    public string[] Options { get; set; } = [];

    /// <summary>The options that differ between nodes.</summary>
    public Func<int, string[]> OptionsOf { get; init; } = _ => [];

    /// <summary>The nodes' data directories, or null for temporary ones.</summary>
    public string[]? DataDirectories { get; init; }

    public int[] ProcessIds => [.. _silos.OfType<SiloProcess>().Select(silo => silo.Id)];

    public static async Task<BenchmarkCluster> StartAsync(string assembly, bool usesDatabase, params string[] options)
    {
        var cluster = new BenchmarkCluster(Path.GetFullPath(assembly)) { Options = options };
        await cluster.CreateAsync(usesDatabase);
        return cluster;
    }

    public async Task CreateAsync(bool usesDatabase)
    {
        if (usesDatabase)
        {
            _store = $"--StreamCoord:Cluster:ConnectionString={PostgreSqlServer.Pooled(await CreateDatabaseAsync(_server))}";
        }
        await StartAllAsync();
    }

    /// <summary>Creates a database with all scripts, and returns its connection string.</summary>
    public static Task<string> CreateDatabaseAsync(PostgreSqlServer server) =>
        server.CreateDatabaseAsync(
            typeof(Database)
                .Assembly.GetManifestResourceNames()
                .Where(name => name.StartsWith(ScriptFolder, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Select(ReadScript)
        );

    public SiloProcess Silo(int node) => _silos[node - 1]!;

    public async Task StartAsync(int node)
    {
        string data = DataDirectories?[node - 1] ?? _directory.Combine($"data{node}");
        bool isUnlisted = node > NodeCount && _store.Contains("Cluster:Nodes", StringComparison.Ordinal);
        string[] endpoint = isUnlisted ? [$"--StreamCoord:Cluster:Endpoint={QuorumAddresses.Choose(1)}"] : [];
        if (int.TryParse(Environment.GetEnvironmentVariable("STREAMCOORD_SILO_PORTS_FROM"), out int firstPort))
        {
            // Set by delay.py, in whose namespace these ports are free.
            endpoint = [.. endpoint, $"--StreamCoord:Orleans:SiloEndpoint=127.0.0.1:{firstPort + Interlocked.Increment(ref _startCount)}"];
        }
        _silos[node - 1] = SiloProcess.Launch(
            assembly,
            SiloPlace.Loopback,
            data,
            [_store, $"--StreamCoord:NodeId={node}", .. endpoint, .. Options, .. OptionsOf(node)]
        );
        await Silo(node).AwaitServingAsync(data);
    }

    public async Task StartAllAsync() => await Task.WhenAll(Enumerable.Range(1, NodeCount).Select(StartAsync));

    public async Task KillAsync(int node)
    {
        SiloProcess silo = Silo(node);
        _silos[node - 1] = null;
        await silo.KillAsync();
        await silo.DisposeAsync();
    }

    /// <summary>Stops a silo gracefully and waits for it to exit.</summary>
    public async Task StopAsync(int node)
    {
        SiloProcess silo = Silo(node);
        await silo.StopAsync();
        _silos[node - 1] = null;
        await silo.DisposeAsync();
    }

    /// <summary>Creates a topic with a replica on every silo, and waits until all are in sync.</summary>
    public async Task CreateTopicAsync(string name, int partitions)
    {
        using KafkaLink link = Connect(1);
        link.EnsureTopic(name, partitions, NodeCount);
        await AwaitInSyncAsync(name);
    }

    public string EndpointOf(int node) => Silo(node).Kafka;

    public KafkaLink Connect(int node) => new(Silo(node).Kafka);

    /// <summary>A topic's partitions, as reported by the first silo that responds. Empty if none responds.</summary>
    public IReadOnlyList<Partition> Describe(string topic)
    {
        foreach (SiloProcess silo in _silos.OfType<SiloProcess>())
        {
            try
            {
                using var link = new KafkaLink(silo.Kafka);
                return link.Describe(topic).Partitions;
            }
            catch (Exception failure) when (failure is IOException or System.Net.Sockets.SocketException)
            {
                // Try the next silo.
            }
        }
        return [];
    }

    /// <summary>The node that leads the topic's first partition; null while none does.</summary>
    public int? FindLeader(string topic) =>
        Describe(topic) is [{ ErrorCode: 0 } first, ..] && first.LeaderId > 0 && _silos[first.LeaderId - 1] is not null
            ? first.LeaderId
            : null;

    /// <summary>The Raft leader that node 1 logged last; null with PostgreSQL.</summary>
    public int? FindRaftLeader() =>
        LastRaftLeader().Match(Silo(1).Output) is { Success: true } line
            ? int.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture)
            : null;

    public async Task PauseBalancerAsync() => (await Silo(1).Http.PostAsync("/v1/balance:pause", null)).EnsureSuccessStatusCode();

    /// <summary>Restarts a silo other than node 1 and the tree's leader, so that it leads nothing. Returns its process id.</summary>
    public async Task<int> MakeFollowerAsync()
    {
        int node = FindLeader("__znodes") == NodeCount ? NodeCount - 1 : NodeCount;
        await PauseBalancerAsync();
        await StopAsync(node);
        await StartAsync(node);
        await AwaitHealthyAsync();
        return Silo(node).Id;
    }

    /// <summary>Waits until every silo reports that another one may be stopped.</summary>
    public async Task AwaitHealthyAsync()
    {
        foreach (SiloProcess silo in _silos.OfType<SiloProcess>())
        {
            while (!(await silo.Http.GetAsync("/health/in-sync")).IsSuccessStatusCode)
            {
                await Task.Delay(50);
            }
        }
    }

    /// <summary>True if every partition of a topic has a leader and all replicas are in sync.</summary>
    public bool IsInSync(string topic) =>
        Describe(topic) is { Count: > 0 } partitions
        && partitions.All(partition => partition.ErrorCode == 0 && partition.IsrNodes.Count >= partition.ReplicaNodes.Count);

    public async Task AwaitInSyncAsync(string topic)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!IsInSync(topic))
        {
            await timer.WaitForNextTickAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SiloProcess silo in _silos.OfType<SiloProcess>())
        {
            await silo.DisposeAsync();
        }
        await _server.DisposeAsync();
        _directory.Dispose();
    }

    private static string ReadScript(string name)
    {
        using var reader = new StreamReader(typeof(Database).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }

    [GeneratedRegex(@"Node (\d+) leads the quorum", RegexOptions.RightToLeft)]
    private static partial Regex LastRaftLeader();
}
