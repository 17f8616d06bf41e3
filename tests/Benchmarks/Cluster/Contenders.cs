using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.TestSupport.Security;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Starts the servers of a comparison, and owns them. Each also has a Kafka listener with TLS.</summary>
internal sealed class Contenders : IAsyncDisposable
{
    public const string Usage =
        "SILO for three silos, tls:SILO for the same with TLS between them, 'bare' for the machine's limit, 'zookeeper' or 'kafka'. "
        + "one:SILO, one:bare, one:zookeeper and one:kafka are single servers. SILO can also be a published 'streamcoord'.";

    private readonly Stack<object> _owned = new();
    private readonly TemporaryDirectory _files;

    public Contenders()
    {
        _files = Own(new TemporaryDirectory());
        using var authority = new TestAuthority();
        authority.Issue("CN=localhost", CertificatePath, KeyPath).Dispose();
        File.WriteAllText(CaPath, authority.Pem);
        File.WriteAllLines(KeyStorePath, [File.ReadAllText(KeyPath), File.ReadAllText(CertificatePath)]);
    }

    public List<Contender> All { get; } = [];

    public string CaPath => _files.Combine("ca.pem");

    private string CertificatePath => _files.Combine("server.pem");

    private string KeyPath => _files.Combine("server.key");

    private string KeyStorePath => _files.Combine("keystore.pem");

    public async Task<Contender> AddAsync(string server, bool usesDatabase)
    {
        All.Add(
            server.Split(':', 2) switch
            {
                ["bare"] => StartBare(BenchmarkCluster.NodeCount),
                ["one", "bare"] => StartBare(1),
                ["zookeeper"] => await Own(new ZooKeeperEnsemble(BenchmarkCluster.NodeCount)).StartAsync("ZooKeeper"),
                ["one", "zookeeper"] => await Own(new ZooKeeperEnsemble(1)).StartAsync("ZooKeeper"),
                ["kafka"] => await Own(new KafkaBrokers(BenchmarkCluster.NodeCount, KeyStorePath)).StartAsync("Kafka"),
                ["one", "kafka"] => await Own(new KafkaBrokers(1, KeyStorePath)).StartAsync("Kafka"),
                ["one", string assembly] => await StartSiloAsync(assembly),
                ["tls", string assembly] => await StartClusterAsync(
                    assembly,
                    usesDatabase,
                    "--StreamCoord:Orleans:Security=Ssl",
                    $"--StreamCoord:Orleans:ClusterSecret={Guid.NewGuid()}"
                ),
                _ => await StartClusterAsync(server, usesDatabase),
            }
        );
        return All[^1];
    }

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out object? server))
        {
            await ((server as IAsyncDisposable)?.DisposeAsync() ?? default);
            (server as IDisposable)?.Dispose();
        }
    }

    private Contender StartBare(int replicaCount)
    {
        ServerProcess bare = Own(BareReplicas.Start(replicaCount));
        return new Contender("Bare", [.. bare.Tree.Ids()], replicaCount) { Bare = bare.Endpoint };
    }

    private async Task<Contender> StartSiloAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        string tls = QuorumAddresses.Choose(1);
        SiloProcess silo = Own(await SiloProcess.StartAsync(Own(new TemporaryDirectory()).Path, ListenOn(tls)));
        return new Contender($"Silo {All.Count + 1}", [silo.Id], ReplicaCount: 1)
        {
            Kafka = silo.Kafka,
            KafkaTls = tls,
            ZooKeeper = [silo.ZooKeeper],
        };
    }

    private async Task<Contender> StartClusterAsync(string assembly, bool usesDatabase, params string[] options)
    {
        string[] tls = QuorumAddresses.Choose(BenchmarkCluster.NodeCount).Split(',');
        BenchmarkCluster cluster = Own(
            new BenchmarkCluster(Path.GetFullPath(assembly)) { Options = options, OptionsOf = node => ListenOn(tls[node - 1]) }
        );
        await cluster.CreateAsync(usesDatabase);
        await cluster.AwaitHealthyAsync();
        return new Contender($"Cluster {All.Count(each => each.Cluster is BenchmarkCluster) + 1}", cluster.ProcessIds)
        {
            Cluster = cluster,
            MakeFollowerAsync = cluster.MakeFollowerAsync,
            Kafka = cluster.Silo(1).Kafka,
            KafkaTls = tls[0],
            ZooKeeper = ZooKeeperEnsemble.LeaderFirst(
                Enumerable.Range(1, BenchmarkCluster.NodeCount).Select(node => cluster.Silo(node).ZooKeeper)
            ),
        };
    }

    private string[] ListenOn(string tls) =>
        [
            $"--StreamCoord:Kafka:Listeners=PLAINTEXT://127.0.0.1:0,SSL://{tls}",
            $"--StreamCoord:Tls:CertificatePath={CertificatePath}",
            $"--StreamCoord:Tls:KeyPath={KeyPath}",
        ];

    private T Own<T>(T server)
        where T : notnull
    {
        _owned.Push(server);
        return server;
    }
}
