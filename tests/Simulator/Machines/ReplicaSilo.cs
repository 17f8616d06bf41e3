using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Invocation;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Partitions.Checks;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Log;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Simulator.Networks;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Machines;

/// <summary>A silo with only its logs, replicas and tree. It runs many more schedules than a whole one.</summary>
internal sealed class ReplicaSilo : SimulatedSilo
{
    private readonly Membership _membership;

    public ReplicaSilo(Cluster cluster, Machine machine, SimulatedProcess process, ProcessDisk disk, QuorumClusterStore store)
        : base(cluster, machine, process)
    {
        _membership = new Membership(cluster, this);
        Services = Build(Register(disk, store), disk, store);
        Replicas.Added += _ => Get<FixedTopic>().ConfigureLater();
    }

    public override IServiceProvider Services { get; }

    public override ValueTask<Response> InvokeAsync(GrainCall call) => PartitionCallCheck.InvokeAsync(this, call);

    protected override async Task StartServicesAsync()
    {
        Lifecycle.Subscribe(nameof(Membership), StartupStage.Membership, _ => Act(_membership.Join));
        Lifecycle.Subscribe(nameof(Grains), StartupStage.Grains, _ => Task.CompletedTask, _ => Grains.StopAsync());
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
            .AddSingleton(new FixedTopic(this))
            .AddSingleton<IPartitionTopics>(_ => Get<FixedTopic>())
            .AddSingleton<LocalPartitions>()
            .AddSingleton<PartitionServices>()
            .AddSingleton(_ => StartLogs(disk))
            .AddSingleton<AppendChecks>()
            .AddSingleton<LeaderAppends>()
            .AddReplication(store)
            .AddZNodes(Machine.DataDirectory, new ZNodeOptions { CheckpointBytes = 8 * 1024 });
        services.AddPlacementDirector<NodePlacement, NodePlacementDirector>();
        services.AddParticipant<InternalTopics>();
        services.AddParticipant<ScrubRounds>();
        Cluster.AddServices?.Invoke(this, services);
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
}
