using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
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
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.Networks;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Machines;

/// <summary>A silo with only its logs, replicas and tree. It has no grains, and so runs many more schedules than a whole one.</summary>
internal sealed class ReplicaSilo : SimulatedSilo
{
    private readonly Membership _membership;

    public ReplicaSilo(Cluster cluster, Machine machine, SimulatedProcess process, ProcessDisk disk, QuorumClusterStore store)
        : base(cluster, machine, process)
    {
        _membership = new Membership(cluster, this);
        Services = Build(Register(disk, store), disk, store);
        Replicas.Added += _ => ConfigureLater();
    }

    public override IServiceProvider Services { get; }

    /// <summary>The sequencer's activation on this silo, which its first call creates.</summary>
    public SequencerHost Sequencer => field ??= ActivateSequencer();

    /// <summary>A real silo reads a topic's configuration some time after it has changed or the replica was created.</summary>
    public void ConfigureLater() => Process.After(Cluster.World.Between(0, 1_000), Configure);

    protected override async Task StartServicesAsync()
    {
        Lifecycle.Subscribe(nameof(Membership), StartupStage.Membership, _ => Act(_membership.Join));
        await Get<TreeFeed>().StartAsync(CancellationToken.None);
        await Lifecycle.OnStart(CancellationToken.None);
        Cluster.Started(this);
        await Get<TreeFeed>().Loaded;
    }

    protected override async Task StopServicesAsync()
    {
        await Replicas.HandOverAsync();
        await Lifecycle.OnStop(CancellationToken.None);
        await Get<TreeFeed>().StopAsync(CancellationToken.None);
        await Get<LogManager>().DisposeAsync();
    }

    private IServiceCollection Register(ProcessDisk disk, QuorumClusterStore store)
    {
        IServiceCollection services = new ServiceCollection()
            .AddSingleton<TimeProvider>(Process)
            .AddSingleton(new TopicOptions())
            .AddSingleton(new TopicLabels(new(() => null)))
            .AddSingleton<IClusterNodes>(_membership)
            .AddSingleton(SiloGrains.Create(Cluster, this))
            .AddSingleton(_ => StartLogs(disk))
            .AddSingleton<AppendChecks>()
            .AddSingleton<LeaderAppends>()
            .AddReplication(store)
            .AddZNodes(Machine.DataDirectory, new ZNodeOptions { CheckpointBytes = 8 * 1024 });
        services.AddParticipant<InternalTopics>();
        services.AddParticipant<ScrubRounds>();
        return services;
    }

    private LogManager StartLogs(ProcessDisk disk) =>
        new(
            disk,
            Machine.DataDirectory,
            Get<IOptions<LogOptions>>().Value,
            Process,
            Get<ILogger<LogManager>>(),
            ungated: TreePartition.TopicId
        )
        {
            Tier = Cluster.Setup.Feature == Features.FeatureKind.Tier ? Cluster.Bucket.Connect(Process) : null,
        };

    private void Configure()
    {
        foreach (PartitionReplica replica in Replicas.All)
        {
            TopicSettings settings = replica.IsInternal ? replica.Settings : new(Cluster.Setup.TopicConfig);
            if (settings with { CommitsOnMajority = Cluster.CommitsOnMajority } is var wanted && wanted != replica.Settings)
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
