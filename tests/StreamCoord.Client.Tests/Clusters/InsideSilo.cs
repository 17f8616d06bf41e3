using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Storage;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.Transactions;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Groups;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Tests.Clusters;

/// <summary>An in-process silo that hosts the client and intercepts calls to its partitions.</summary>
public sealed class InsideSilo : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private InProcessTestCluster? _cluster;
    private Database? _database;

    /// <summary>Intercepts partition calls.</summary>
    internal PartitionGate Gate { get; } = new();

    /// <summary>Injects faults into calls on tree connections.</summary>
    internal ConnectionFaults Faults { get; } = new();

    /// <summary>Counts the heartbeats of group members.</summary>
    internal HeartbeatCounter Heartbeats { get; } = new();

    /// <summary>The heartbeat interval of group members.</summary>
    internal int HeartbeatIntervalMs { get; init; } = 50;

    /// <summary>Adds further services to the silo.</summary>
    internal Action<ISiloBuilder>? Configure { get; init; }

    public IServiceProvider Services => _cluster!.GetSiloServiceProvider();

    public IGrainFactory Grains => Services.GetRequiredService<IGrainFactory>();

    public StreamCoordClient Client => Services.GetRequiredService<StreamCoordClient>();

    public async ValueTask InitializeAsync()
    {
        _database = await Database.OpenEmbeddedAsync(_directory.Combine("streamcoord.db"));
        var builder = new InProcessTestClusterBuilder(1);
        builder.Options.InitializeClientOnDeploy = false;
        builder.ConfigureSilo(
            (_, host) =>
            {
                host.Services.AddSingleton(new ClusterIdentity("test", new NodeId(1), default));
                host.Services.AddPartitions(_directory.Path);
                host.Services.AddZNodes(_directory.Path, new ZNodeOptions());
                host.AddTopics(_database, new TopicOptions());
                host.AddBrokers();
                host.AddZNodes();
                host.AddGroups(
                    new GroupOptions
                    {
                        ConsumerHeartbeatIntervalMs = HeartbeatIntervalMs,
                        ConsumerHeartbeatIntervalMsMax = 60_000,
                        ConsumerHeartbeatIntervalMsMin = 50,
                        OffsetsPartitions = 2,
                    }
                );
                host.AddTransactions(new TransactionOptions { StatePartitions = 2 });
                host.AddIncomingGrainCallFilter(Gate);
                host.AddIncomingGrainCallFilter(Faults);
                host.AddIncomingGrainCallFilter(Heartbeats);
                host.Services.AddStreamCoordClient();
                Configure?.Invoke(host);
            }
        );
        _cluster = await builder.DeployAsync();
        await Services.GetRequiredService<ICoordination>().ReadyAsync(TestContext.Current.CancellationToken);
    }

    public Task<TopicDescription> CreateTopicAsync(string name, int partitions = 1) =>
        Client.Topics.CreateAsync(name, partitions, cancellationToken: TestContext.Current.CancellationToken);

    /// <summary>Creates a topic with a key index.</summary>
    public Task<TopicDescription> CreateIndexedTopicAsync(string name, int partitions = 1) =>
        Client.Topics.CreateAsync(
            name,
            partitions,
            configs: new Dictionary<string, string> { [TopicConfigs.KeyIndex] = "true" },
            cancellationToken: TestContext.Current.CancellationToken
        );

    public async ValueTask DisposeAsync()
    {
        Gate.Open();
        Faults.Begin(0, oneIn: 0);
        if (_cluster is not null)
        {
            await _cluster.StopAllSilosAsync();
            await _cluster.DisposeAsync();
        }
        if (_database is not null)
        {
            await _database.DisposeAsync();
        }
        _directory.Dispose();
    }
}
