using Cronos;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization.Invocation;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka;
using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Gateway.ZooKeeper;
using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Figures;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Groups;
using StreamCoord.Log;
using StreamCoord.Memory;
using StreamCoord.Security;
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.Features;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Tables;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Machines;

/// <summary>A whole silo, from the gateways to the logs. It starts from the same list of features as a real one.</summary>
internal sealed class BrokerSilo : SimulatedSilo
{
    /// <summary>Few, so that most moves and elections concern a coordinator that is in use.</summary>
    public const int CoordinatorPartitions = 2;

    private const int KafkaPort = 9092;
    private const int ZooKeeperPort = 2181;

    private static readonly BackupSchedule EveryTenSeconds = new(CronExpression.Parse("*/10 * * * * *", CronFormat.IncludeSeconds));

    private static readonly BackupSchedule EveryThreeSeconds = new(CronExpression.Parse("*/3 * * * * *", CronFormat.IncludeSeconds));

    public BrokerSilo(Cluster cluster, Machine machine, SimulatedProcess process, ProcessDisk disk, QuorumClusterStore store)
        : base(cluster, machine, process)
    {
        View = new MembershipView(this);
        IServiceCollection services = new ServiceCollection()
            .AddClocks(process)
            .AddSingleton<Readiness>()
            .AddPartitions(Machine.DataDirectory, collectsWhenIdle: false)
            .AddZNodes(
                Machine.DataDirectory,
                new ZNodeOptions
                {
                    CheckpointBytes = 8 * 1024,
                    ContainerCheckMs = 3_000,
                    EnforceQuota = true,
                }
            )
            .AddKafkaGateway(new(), new KafkaListener(machine.Node, View.DnsHostName, KafkaPort, Rack: null), new(1, 3, AutoCreate: true))
            .AddSingleton<KafkaConnectionHandler>()
            .AddSingleton(_ => new UserDirectory(new Dictionary<string, string>(), Get<ISecurityStore>(), secret: [0]));
        if (cluster.Setup.HasZooKeeper)
        {
            services
                .AddZooKeeperGateway(new(), new ZooKeeperListener(machine.Node, View.DnsHostName, ZooKeeperPort, IsEncrypted: false, 100))
                .AddSingleton<ZooKeeperConnectionHandler>();
        }
        AddGrainRuntime(services);
        services.AddBrokerFeatures(
            new ConfigurationBuilder().Build(),
            Describe(cluster.Setup.HasDatabase ? new DatabaseStore(store) : store)
        );
        services.AddSingleton<TableThreads>(_ => new TableTurns(new DiskThread(process, machine.Drive)));
        services.AddSingleton(
            new ClientLimits(heapBytes: 1 << 30, new SocketShare(10_000, () => 10_000), process)
            {
                Groups = new("groups", cluster.Setup.HasFewGroups ? 20 : 10_000, "raise the limit", process),
                IdleGrains = new(cluster.Setup.IdleGrainsMax),
            }
        );
        Services = Build(services.AddSingleton<IdSource>(cluster.World.NewGuid), disk, store);
    }

    public override IServiceProvider Services { get; }

    public MembershipView View { get; }

    public override ClusterMembershipSnapshot Membership => View.CurrentSnapshot;

    /// <summary>True while the gateways accept connections.</summary>
    public bool IsListening { get; private set; }

    private BackupManifest? Restored => Machine.Number == 1 ? Cluster.Setup.Restored : null;

    private CallCopies Copies => field ??= Services.GetServices<IIncomingGrainCallFilter>().OfType<CallCopies>().Single();

    public override ValueTask<Response> InvokeAsync(GrainCall call) =>
        call.Request.GetTarget() is { } grain && Copies.TryAdmit(grain, call.AppCall) && !Cluster.Echoes.OfApps.ExceedsLimits(this, grain)
            ? call.Request.Invoke()
            : new(Response.FromException(new OrleansException(CallCopies.Refusal)));

    protected override async Task StartServicesAsync()
    {
        await Get<IClusterStore>().EnterAsync(Cluster.Store.ClusterId, Replica);
        await (
            Restored is null
                ? Task.CompletedTask
                : RestoredBackup.AddRowsAsync(Restored, Get<IClusterStore>().Leadership, Replica, Get<TimeProvider>().GetUtcNow())
        );
        View.Become(SiloStatus.Joining);
        View.KeepReading();
        Grains.KeepCollecting();
        Lifecycle.Subscribe(nameof(BrokerSilo), StartupStage.Grains, _ => Act(() => View.Become(SiloStatus.Active)), _ => LeaveAsync());
        foreach (IHostedService service in Services.GetServices<IHostedService>())
        {
            await service.StartAsync(CancellationToken.None);
        }
        IsListening = true;
        await Services.RegisterBrokerAsync(new(View.DnsHostName, [new("PLAINTEXT", "PLAINTEXT", $"{View.DnsHostName}:{KafkaPort}")], null));
        Get<Readiness>().Set(isServing: true);
    }

    protected override async Task StopServicesAsync()
    {
        Get<Readiness>().Set(isServing: false);
        IHostedService[] services = [.. Services.GetServices<IHostedService>().Reverse()];
        foreach (IHostedLifecycleService service in services.OfType<IHostedLifecycleService>())
        {
            await service.StoppingAsync(CancellationToken.None);
        }
        IsListening = false;
        foreach (IHostedService service in services)
        {
            await service.StopAsync(CancellationToken.None);
        }
        View.Become(SiloStatus.Dead);
        await Get<LogManager>().DisposeAsync();
    }

    private Task LeaveAsync()
    {
        View.Become(SiloStatus.ShuttingDown);
        return Grains.StopAsync();
    }

    private void AddGrainRuntime(IServiceCollection services) =>
        services
            .AddSingleton<IClusterMembershipService>(View)
            .AddSingleton<IClusterManifestProvider>(View)
            .AddSingleton<ILocalSiloDetails>(View)
            .AddSingleton<IHostedService>(new Stages(Lifecycle));

    private BrokerSetup Describe(IClusterStore store) =>
        new(
            store,
            new DirectoryBirth(Time: null, IsStandalone: false),
            new LocalTables(Cluster.Bucket.Open(Process), IsStandalone: false, WasUsed: false),
            new KerberosInitiatorFactory((_, _) => throw NotSimulated.Member("Kerberos")),
            Cluster.Setup.Feature == FeatureKind.Tier
                ? new TierSetup("the bucket", Cluster.Bucket.Open(Process), Bucket.Options, Restored?.Zxid ?? 0, _ => Task.CompletedTask)
                : null,
            Cluster.Setup.HasBackups
                ? new BackupSettings
                {
                    Schedule = Cluster.Setup.BackupDays is null ? EveryTenSeconds : EveryThreeSeconds,
                    Target = Cluster.Bucket.Open(Process),
                    Keep = 3,
                    IsIncremental = Cluster.Setup.BackupDays is not null,
                    KeepDays = Cluster.Setup.BackupDays ?? 0,
                    ObjectOptions = new() { ObjectBytes = 32 * 1024, PageEntries = 2 },
                }
                : null,
            Restored,
            new TableOptions { CommitIntervalMs = 4_000, SnapshotsKept = 3 },
            new BalanceOptions
            {
                Mode = BalanceMode.Continuous,
                IntervalMs = 5_000,
                HealAfterMs = 12_000,
            },
            new TopicOptions
            {
                DefaultReplicationFactor = 3,
                Defaults = new Dictionary<string, string> { [TopicConfigs.UndoMs] = "0" },
            },
            new GroupOptions { OffsetsPartitions = CoordinatorPartitions },
            new TransactionOptions { StatePartitions = CoordinatorPartitions },
            // The samples include the real process's CPU time and memory.
            new FigureOptions { KeepsHistory = false }
        );

    private sealed class TableTurns(DiskThread thread) : TableThreads
    {
        public override Task RunAsync(Action work) => thread.RunAsync(work);
    }

    private sealed class Stages(SiloLifecycleSubject lifecycle) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => lifecycle.OnStart(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => lifecycle.OnStop(cancellationToken);
    }
}
