using Microsoft.Extensions.DependencyInjection;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Streams;

/// <summary>Adds the stream of the tree's changes to a silo.</summary>
internal static class ZNodeStreamHosting
{
    /// <summary>Effectively disables idle-stream cleanup, which gains nothing with a single stream.</summary>
    private static readonly TimeSpan Always = TimeSpan.FromDays(365);

    /// <summary>How long delivery to a failing grain is retried before the grain is notified of the missed change.</summary>
    private static readonly TimeSpan DeliveryTimeMax = TimeSpan.FromDays(1);

    /// <summary>Adds the provider. Subscriptions are kept in the storage that <see cref="Storage.StorageHosting"/> adds.</summary>
    public static ISiloBuilder AddZNodeStream(this ISiloBuilder silo)
    {
        silo.AddPersistentStreams(
            ZNodeChanges.Provider,
            (services, _) => ActivatorUtilities.CreateInstance<ZNodeQueueFactory>(services),
            streams =>
                streams.ConfigurePullingAgent(agent =>
                    agent.Configure(options =>
                    {
                        options.StreamInactivityPeriod = Always;
                        options.MaxEventDeliveryTime = DeliveryTimeMax;
                    })
                )
        );
        return silo;
    }
}
