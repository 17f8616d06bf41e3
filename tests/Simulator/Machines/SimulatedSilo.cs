using System.Data.Common;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Quorum;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.Networks;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Machines;

/// <summary>
/// The production services of one silo process: its logs, replicas and tree, registered as a real silo registers them. Only what Orleans
/// would provide is replaced.
/// </summary>
internal sealed class SimulatedSilo
{
    private readonly Cluster _cluster;
    private readonly ServiceProvider _services;
    private readonly SiloLifecycleSubject _lifecycle = new(NullLogger<SiloLifecycleSubject>.Instance);
    private readonly Membership _membership;

    public SimulatedSilo(Cluster cluster, Machine machine, SimulatedProcess process, ProcessDisk disk, QuorumMember quorum)
    {
        (_cluster, Replica, Process) = (cluster, machine.Replica, process);
        Address = SiloAddress.New(IPAddress.Loopback, machine.Number, cluster.Register(this));
        Links = new PushLinks(cluster, this);
        _membership = new Membership(cluster, this);
        _services = Register(machine.Drive, disk, new QuorumClusterStore(quorum)).BuildServiceProvider();
        Replicas = Get<ReplicaRegistry>();
        Replicas.Added += _ => ConfigureLater();
    }

    public ReplicaId Replica { get; }

    public SimulatedProcess Process { get; }

    public SiloAddress Address { get; }

    public PushLinks Links { get; }

    public ReplicaRegistry Replicas { get; }

    /// <summary>True while other silos may see this one as alive, and clients may call it.</summary>
    public bool IsMember { get; private set; }

    public bool IsStopping { get; private set; }

    /// <summary>The sequencer's activation on this silo, which its first call creates.</summary>
    public SequencerHost Sequencer => field ??= ActivateSequencer();

    public T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>True for the ways in which a call fails while a disk, the store or another silo is unavailable.</summary>
    public static bool IsOutage(Exception failure) =>
        failure is IOException or DbException or LeadershipRefusedException or TimeoutException or ObjectDisposedException;

    public PartitionReplica? FindConfigured(PartitionCheck partition) =>
        Replicas.TryFind(partition.TopicId, partition.Partition) is { IsConfigured: true } replica ? replica : null;

    /// <summary>A real silo reads a topic's configuration some time after it has changed or the replica was created.</summary>
    public void ConfigureLater() => Process.After(_cluster.World.Between(0, 1_000), Configure);

    /// <summary>Runs a background job's rounds until the silo stops. Only an outage may fail one.</summary>
    public void Repeat(int intervalMs, Func<Task> round) =>
        _cluster.World.Spawn(async () =>
        {
            while (!IsStopping)
            {
                try
                {
                    await round();
                }
                catch (Exception failure) when (IsOutage(failure) || !Process.IsAlive)
                {
                    _cluster.World.Trace($"node {Replica.Node}: a round failed: {failure.Message}");
                }
                await Task.Delay(TimeSpan.FromMilliseconds(intervalMs), Process);
            }
        });

    public async Task StartAsync()
    {
        foreach (ILifecycleParticipant<ISiloLifecycle> participant in _services.GetServices<ILifecycleParticipant<ISiloLifecycle>>())
        {
            participant.Participate(_lifecycle);
        }
        _lifecycle.Subscribe(nameof(Membership), StartupStage.Membership, _ => Act(_membership.Join));
        _lifecycle.Subscribe(nameof(SimulatedSilo), StartupStage.Grains, _ => Act(() => IsMember = true), _ => Act(() => IsMember = false));
        await Get<TreeFeed>().StartAsync(CancellationToken.None);
        await _lifecycle.OnStart(CancellationToken.None);
        _cluster.Started(this);
        await Get<TreeFeed>().Loaded;
    }

    public async Task StopAsync()
    {
        IsStopping = true;
        Get<IHostApplicationLifetime>().StopApplication();
        await Replicas.HandOverAsync();
        await _lifecycle.OnStop(CancellationToken.None);
        await Get<TreeFeed>().StopAsync(CancellationToken.None);
        await Get<LogManager>().DisposeAsync();
    }

    private static Task Act(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    private IServiceCollection Register(Drive drive, ProcessDisk disk, QuorumClusterStore store)
    {
        IServiceCollection services = new ServiceCollection()
            .AddSingleton<TimeProvider>(Process)
            .AddSingleton<ILoggerFactory>(new LoggerFactory([Process], new LoggerFilterOptions { MinLevel = LogLevel.Debug }))
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton<IHostApplicationLifetime, ApplicationLifetime>()
            .AddSingleton(new ClusterIdentity(_cluster.Store.ClusterId, Replica.Node, Replica.Incarnation))
            .AddSingleton(new TopicOptions())
            .AddSingleton(Options.Create(_cluster.Setup.LogOptions))
            .AddSingleton(new TopicLabels(new(() => null)))
            .AddSingleton<ILogDisk>(disk)
            .AddSingleton<IClusterNodes>(_membership)
            .AddSingleton(SiloGrains.Create(_cluster, this))
            .AddSingleton<Func<SiloAddress, IReplicaService>>(address => new ReplicaCalls(_cluster.Network, this, _cluster.Find(address)))
            .AddSingleton<ILeadershipTable>(new StoredTable(store.Leadership, _cluster, new DiskThread(Process, drive), disk))
            .AddSingleton(provider => StartLogs(new DiskThread(Process, drive), disk, provider.GetRequiredService<ILogger<LogManager>>()))
            .AddSingleton<AppendChecks>()
            .AddSingleton<LeaderAppends>()
            .AddReplication(store)
            .AddZNodes(Machine.DataDirectory, new ZNodeOptions { CheckpointBytes = 8 * 1024 });
        services.AddParticipant<InternalTopics>();
        services.AddParticipant<ScrubRounds>();
        return _cluster.Setup.HasPushLinks ? services.AddSingleton<IPushConnections>(Links) : services;
    }

    private LogManager StartLogs(DiskThread thread, ProcessDisk disk, ILogger<LogManager> logger) =>
        new((_, _) => thread, disk, Machine.DataDirectory, _cluster.Setup.LogOptions, Process, logger, ungated: TreePartition.TopicId)
        {
            Tier = _cluster.Setup.Feature == Features.FeatureKind.Tier ? _cluster.Bucket.Connect(Process) : null,
        };

    private void Configure()
    {
        foreach (PartitionReplica replica in Replicas.All)
        {
            TopicSettings settings = replica.IsInternal ? replica.Settings : new(_cluster.Setup.TopicConfig);
            if (settings with { CommitsOnMajority = _cluster.CommitsOnMajority } is var wanted && wanted != replica.Settings)
            {
                replica.Configure(wanted, isCurrent: true);
            }
        }
    }

    private SequencerHost ActivateSequencer()
    {
        SequencerHost sequencer = Get<SequencerHost>();
        TimeSpan period = TimeSpan.FromMilliseconds(Get<ZNodeOptions>().TickTimeMs / 2);
        Task tick = Task.CompletedTask;
        Process.CreateTimer(_ => tick = tick.IsCompleted ? sequencer.TickAsync() : tick, null, period, period);
        return sequencer;
    }
}
