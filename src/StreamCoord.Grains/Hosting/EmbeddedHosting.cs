using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Storage;
using Orleans.Streams;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Hosting;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Storage;
using StreamCoord.Grains.ZNodes.Streams;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Embedding;

/// <summary>Registers both sides of an <see cref="EmbeddedNode"/>.</summary>
internal static class EmbeddedHosting
{
    /// <summary>Adds what Orleans must find in the app's own services. None of it needs a running node.</summary>
    public static void AddEmbeddedNode(this ISiloBuilder silo)
    {
        IServiceCollection services = silo.Services;
        services.AddSingleton<EmbeddedNode>();
        services.AddSingleton<NodeMembership>();
        services.AddSingleton<NodeGrains>();
        services.AddSingleton<IGrainPropertiesProvider, HostMark>();
        services.AddSingleton<IConfigureGrainTypeComponents>(provider => provider.GetRequiredService<NodeGrains>());
        services.AddSingleton<IPlacementStrategyResolver>(provider => provider.GetRequiredService<NodeGrains>());
        services.AddSingleton<IIncomingGrainCallFilter, CallCopies>();
        GrainNames.Register(services);
        silo.AddGrainService<NodeClaimService>();
        services.AddPlacementDirector<NodePlacement, NodePlacementDirector>();
        EmptyGrainDirectory.AddTo(services);
        ReadyPlacementResolver.Register(services);
        silo.AddGrainService<ReplicaService>();
        services.AddPlacementDirector<SiloLocalPlacement, SiloLocalPlacementDirector>();

        // Orleans uses the last provider of a name, so the built-in one would silently replace the app's.
        if (services.Any(service => service.ServiceType == typeof(IStreamProvider) && service.ServiceKey is ZNodeChanges.Provider))
        {
            return;
        }
        silo.AddZNodeStream();
        services.AddKeyedSingleton<IStreamQueueBalancer, NodeQueueBalancer>(ZNodeChanges.Provider);
        services
            .AddOptions<StreamPubSubOptions>(ZNodeChanges.Provider)
            .Configure<IServiceProvider>(
                (options, provider) =>
                {
                    // Otherwise Orleans would refuse to start an app that has no storage for subscriptions.
                    if (provider.GetKeyedService<IGrainStorage>(StorageHosting.Subscriptions) is null)
                    {
                        options.PubSubType = StreamPubSubType.ImplicitOnly;
                    }
                }
            );
    }

    /// <summary>Gives a node the app's Orleans runtime. These are instances, so the node does not dispose them.</summary>
    public static void UseSiloOf(this IServiceCollection node, IServiceProvider app)
    {
        node.AddSingleton(app.GetRequiredService<IGrainFactory>());
        node.AddSingleton(app.GetRequiredService<ILocalSiloDetails>());
        node.AddSingleton(app.GetRequiredService<IClusterManifestProvider>());
        node.AddSingleton(app.GetRequiredService<EmbeddedNode>());
        node.AddSingleton(app.GetRequiredService<NodeGrains>());
        node.AddSingleton<IClusterMembershipService>(app.GetRequiredService<NodeMembership>());
        node.AddSingleton(new ReplicaClient(app));
        node.AddHostedService<NodeLifecycle>();
    }
}
