using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Brokers;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Storage;
using StreamCoord.Replication;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Silo.Tests.Hosting;

/// <summary>Tests a silo that has a long log to recover when it starts.</summary>
public sealed class StartupRecoveryTests
{
    private static readonly NodeId Other = new(2);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task WhileASiloRecovers_ItIsNotReady_AndNoOtherIsSafeToStop()
    {
        using var directory = new TemporaryDirectory();
        var disk = new SimulatedDisk();
        string segment = await LeaveLongLogAsync(directory, disk);
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var released = new ManualResetEventSlim();
        disk.OnRead = path =>
        {
            if (path == segment)
            {
                reading.TrySetResult();
                released.Wait(Stop);
            }
        };

        IServiceProvider services = null!;
        Task<StreamCoordServer> starting = StartAsync(directory, provider =>
        {
            services = provider;
            return disk;
        });
        try
        {
            await Task.WhenAny(reading.Task, starting).Unwrap();
            NodeId self = services.GetRequiredService<ClusterIdentity>().NodeId;
            Readiness readiness = services.GetRequiredService<Readiness>();
            // The rest of the start does not wait for the recovery.
            await Poll.UntilAsync(() => services.GetRequiredService<IBrokers>().Find(self) is not null);
            await services.GetRequiredService<TopicImages>().Ready.WaitAsync(Stop);
            StopCheck check = CheckWithOther(services);

            string obstacle = Assert.Single((await check.CheckAsync(Other))!.Obstacles);
            Assert.StartsWith($"Broker {self} is recovering from a crash", obstacle, StringComparison.Ordinal);
            Assert.Empty((await check.CheckAsync(self))!.Obstacles);
            Assert.False(readiness.IsReady);

            released.Set();
            await starting;

            Assert.True(readiness.IsReady);
            Assert.Empty((await check.CheckAsync(Other))!.Obstacles);
        }
        finally
        {
            released.Set();
            await (await starting).DisposeAsync();
        }
    }

    // Returns the path of a segment that has no snapshot, as after a crash.
    private static async Task<string> LeaveLongLogAsync(TemporaryDirectory directory, SimulatedDisk disk)
    {
        await using (StreamCoordServer server = await StartAsync(directory, _ => disk))
        {
            await server.Client.Topics.CreateAsync("long", 1, cancellationToken: Stop);
            for (int i = 0; i < 4; i++)
            {
                await server.Client.Topic<int, byte[]>("long").ProduceAsync(RandomNumberGenerator.GetBytes(500_000), Stop);
            }
        }
        string segment = disk.Find(".log").MaxBy(path => disk.Read(path).Length)!;
        disk.Find(".snapshot").Where(path => Path.GetDirectoryName(path) == Path.GetDirectoryName(segment)).ToList().ForEach(disk.Delete);
        return segment;
    }

    private static Task<StreamCoordServer> StartAsync(TemporaryDirectory directory, Func<IServiceProvider, ILogDisk> disk) =>
        StreamCoordServer.StartAsync(
            new() { DataDirectory = directory.Path, ConfigureServices = services => services.AddSingleton(disk) },
            Stop
        );

    // The silo's own check, which also knows a second broker without replicas.
    private static StopCheck CheckWithOther(IServiceProvider services)
    {
        WorkingNodes nodes = ActivatorUtilities.CreateInstance<WorkingNodes>(
            services,
            new TwoNodes(services.GetRequiredService<ClusterIdentity>())
        );
        return ActivatorUtilities.CreateInstance<StopCheck>(services, ActivatorUtilities.CreateInstance<TopicPlaces>(services, nodes));
    }

    private sealed class TwoNodes(ClusterIdentity identity) : IClusterNodes
    {
        public event Action? Changed
        {
            add { }
            remove { }
        }

        public NodeId Self => identity.NodeId;

        public IReadOnlySet<ReplicaId> Alive { get; } = new HashSet<ReplicaId> { identity.Replica, identity.Replica with { Node = Other } };

        public bool IsSettled => true;

        public SiloAddress? Find(NodeId node) => null;
    }
}
