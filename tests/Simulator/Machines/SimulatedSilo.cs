using System.Data.Common;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Invocation;
using Orleans.Timers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Startup;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.GrainRuntime;
using StreamCoord.Simulator.Networks;

namespace StreamCoord.Simulator.Machines;

/// <summary>The production services of one silo process, on a simulated clock, disk, network and store.</summary>
internal abstract class SimulatedSilo
{
    private readonly Dictionary<SiloAddress, IReplicaService> _peers = [];
    private ReplicaRegistry? _replicas;

    protected SimulatedSilo(Cluster cluster, Machine machine, SimulatedProcess process)
    {
        (Cluster, Machine, Replica, Process) = (cluster, machine, machine.Replica, process);
        Address = SiloAddress.New(IPAddress.Loopback, machine.Number, cluster.Register(this));
        (Links, Grains, Calls) = (new PushLinks(cluster, this), new GrainHost(this), new GrainCalls(this));
    }

    public Cluster Cluster { get; }

    public Machine Machine { get; }

    public abstract IServiceProvider Services { get; }

    public ReplicaId Replica { get; }

    public SimulatedProcess Process { get; }

    public SiloAddress Address { get; }

    public PushLinks Links { get; }

    public GrainHost Grains { get; }

    public GrainCalls Calls { get; }

    /// <summary>Only the grains in Orleans' directory need it.</summary>
    public virtual ClusterMembershipSnapshot Membership => throw NotSimulated.Member();

    public ReplicaRegistry Replicas => _replicas ??= Get<ReplicaRegistry>();

    /// <summary>True while other silos may see this one as alive, and clients may call it.</summary>
    public bool IsMember { get; private set; }

    public bool IsStopping { get; private set; }

    protected SiloLifecycleSubject Lifecycle { get; } = new(NullLogger<SiloLifecycleSubject>.Instance);

    public T Get<T>()
        where T : notnull => Services.GetRequiredService<T>();

    /// <summary>True for the ways in which a call fails while a disk, the store or another silo is unavailable.</summary>
    public static bool IsOutage(Exception failure) =>
        failure
            is IOException
                or DbException
                or LeadershipRefusedException
                or TimeoutException
                or OrleansException
                or ObjectDisposedException;

    public bool SeesDead(SimulatedSilo other) => Membership.GetSiloStatus(other.Address) == SiloStatus.Dead;

    /// <summary>Runs a call that has reached its activation.</summary>
    public virtual ValueTask<Response> InvokeAsync(GrainCall call) => call.Request.Invoke();

    public PartitionReplica? FindConfigured(PartitionCheck partition) =>
        Replicas.TryFind(partition.TopicId, partition.Partition) is { IsConfigured: true } replica ? replica : null;

    /// <summary>Runs a background job's rounds until the silo stops. Only an outage may fail one.</summary>
    public void Repeat(int intervalMs, Func<Task> round) =>
        Cluster.World.Spawn(async () =>
        {
            while (!IsStopping)
            {
                try
                {
                    await round();
                }
                catch (Exception failure) when (IsOutage(failure) || !Process.IsAlive)
                {
                    Cluster.World.Trace($"node {Replica.Node}: a round failed: {failure.Message}");
                }
                await Task.Delay(TimeSpan.FromMilliseconds(intervalMs), Process);
            }
        });

    public Task StartAsync()
    {
        foreach (ILifecycleParticipant<ISiloLifecycle> participant in Services.GetServices<ILifecycleParticipant<ISiloLifecycle>>())
        {
            participant.Participate(Lifecycle);
        }
        Lifecycle.Subscribe(nameof(SimulatedSilo), StartupStage.Grains, _ => Act(() => IsMember = true), _ => Act(() => IsMember = false));
        return StartServicesAsync();
    }

    public Task StopAsync()
    {
        IsStopping = true;
        Get<IHostApplicationLifetime>().StopApplication();
        return StopServicesAsync();
    }

    protected static Task Act(Action action)
    {
        action();
        return Task.CompletedTask;
    }

    protected abstract Task StartServicesAsync();

    protected abstract Task StopServicesAsync();

    /// <summary>Replaces what lies below the production services. The last registration of a type wins.</summary>
    protected ServiceProvider Build(IServiceCollection services, ProcessDisk disk, QuorumClusterStore store)
    {
        var known = new KnownRows(new DiskThread(Process, Machine.Drive), disk);
        services
            .AddSingleton<ILoggerFactory>(new LoggerFactory([Process], new LoggerFilterOptions { MinLevel = LogLevel.Debug }))
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton<IHostApplicationLifetime, ApplicationLifetime>()
            .AddSingleton(new ClusterIdentity(Cluster.Store.ClusterId, Replica.Node, Replica.Incarnation))
            .AddSingleton(Options.Create(Cluster.Setup.LogOptionsOn(new DiskThread(Process, Machine.Drive))))
            .AddSingleton<ILogDisk>(disk)
            .AddSingleton<Func<SiloAddress, IReplicaService>>(address =>
                _peers.GetValueOrDefault(address) ?? (_peers[address] = ServiceCalls.Connect(this, Cluster.Find(address)))
            )
            .AddSingleton(GrainFactory.Create(Calls))
            .AddSingleton<IGrainRuntime>(Grains)
            .AddSingleton<ITimerRegistry>(Grains)
            .AddSingleton<ILeadershipTable>(
                new GuardedLeadershipTable(new WatchedTable(store.Leadership, Cluster), known)
                {
                    Self = Replica.Node,
                    Stalled = () => Get<LogManager>().Stalls.Abandoned,
                    Written = refusal => Get<DatabaseOutage>().Written(refusal),
                }
            );
        services.AddPlacementDirector<SiloLocalPlacement, SiloLocalPlacementDirector>();
        return (Cluster.Setup.HasPushLinks ? services.AddSingleton<IPushConnections>(Links) : services).BuildServiceProvider();
    }
}
