using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;
using Orleans.Streams;
using Orleans.TestingHost;
using StreamCoord.TestSupport.InProcess;

namespace StreamCoord.Streaming.Tests.Clusters;

/// <summary>The Orleans cluster of an app: silos in this process whose streams are topics of another cluster.</summary>
internal sealed class AppCluster : IAsyncDisposable
{
    public const string Provider = "topics";

    public const string ZNodeProvider = "znodes";

    private AppCluster(InProcessTestCluster cluster) => Cluster = cluster;

    public InProcessTestCluster Cluster { get; }

    /// <summary>Starts the cluster.</summary>
    /// <param name="gateway">The gateway of the silo that hosts the topics.</param>
    /// <param name="clusterId">That silo's cluster id.</param>
    /// <param name="configure">Sets the provider's options.</param>
    /// <param name="silos">The number of silos.</param>
    /// <param name="configureStreams">Sets Orleans' options of the providers.</param>
    /// <param name="paths">The znodes that can be subscribed to, or null for no znode stream provider.</param>
    public static async Task<AppCluster> StartAsync(
        string gateway,
        string clusterId,
        Action<StreamCoordStreamOptions> configure,
        short silos = 1,
        Action<ISiloPersistentStreamConfigurator>? configureStreams = null,
        string[]? paths = null
    )
    {
        var subscriptions = new ConcurrentDictionary<GrainId, object>();
        var builder = new InProcessTestClusterBuilder(silos);
        builder.ConfigureSilo(
            (_, silo) =>
            {
                Connect(silo.Services);
                silo.Services.AddKeyedSingleton<IGrainStorage>("PubSubStore", (services, _) =>
                    new SharedStorage(subscriptions, services.GetRequiredService<DeepCopier>())
                );
                silo.AddStreamCoordStreams(Provider, Configure, configureStreams);
                if (paths is not null)
                {
                    silo.AddZNodeStreams(ZNodeProvider, options => options.Paths.UnionWith(paths), configureStreams);
                }
            }
        );
        builder.ConfigureClient(client =>
        {
            Connect(client.Services);
            client.AddStreamCoordStreams(Provider, Configure);
            client.AddZNodeStreams(ZNodeProvider);
        });
        InProcessTestCluster cluster = await builder.DeployAsync();
        return new AppCluster(cluster);

        void Connect(IServiceCollection services) =>
            services.AddStreamCoordClient(options =>
                (options.Gateways, options.ClusterId, options.AttemptTimeoutMs) = ([gateway], clusterId, 1_000)
            );

        void Configure(StreamCoordStreamOptions options)
        {
            options.CheckpointIntervalMs = 50;
            configure(options);
        }
    }

    /// <summary>A stream as clients of the cluster see it.</summary>
    public IAsyncStream<T> Stream<T>(string topic, string key) =>
        Cluster.Client.GetStreamProvider(Provider).GetStream<T>(StreamId.Create(topic, key));

    /// <summary>A subscriber grain that records its events in <see cref="Received"/>.</summary>
    public ISubscriberGrain Subscriber(string name) => Cluster.Client.GetGrain<ISubscriberGrain>(name);

    /// <summary>A grain that subscribes to znode changes and records them in <see cref="Received"/>.</summary>
    public IChangeSubscriberGrain Watcher(string name) => Cluster.Client.GetGrain<IChangeSubscriberGrain>(name);

    public async ValueTask DisposeAsync()
    {
        await Cluster.StopAllSilosAsync();
        await Cluster.DisposeAsync();
    }
}
