using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.Placement;
using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Embedding;

/// <summary>Creates StreamCoord's grains from the embedded node's services, and deactivates them when it stops. Thread-safe.</summary>
internal sealed class NodeGrains(EmbeddedNode node, GrainClassMap classes) : IConfigureGrainTypeComponents, IPlacementStrategyResolver
{
    private static readonly TimeSpan DeactivationTimeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<IGrainContext, bool> _active = new();

    /// <inheritdoc/>
    public void Configure(GrainType grainType, GrainProperties properties, GrainTypeSharedContext shared)
    {
        if (FindClass(grainType) is { } type)
        {
            shared.SetComponent<IGrainActivator>(new Activator(node, _active, ActivatorUtilities.CreateFactory(type, [])));
        }
    }

    /// <summary>Replaces the app's default placement, which could choose a silo without a node.</summary>
    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, out PlacementStrategy result)
    {
        result = new PreferLocalPlacementAttribute().PlacementStrategy;
        return FindClass(grainType)?.GetCustomAttributes(inherit: true).Any(each => each is PlacementAttribute or ReadyPlacementAttribute)
            == false;
    }

    /// <summary>Call it after <see cref="EmbeddedNode.Detach"/>, which prevents new activations.</summary>
    public async Task DeactivateAllAsync()
    {
        IGrainContext[] grains = [.. _active.Keys];
        foreach (IGrainContext grain in grains)
        {
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ShuttingDown, "StreamCoord is stopping."));
        }
        await Task.WhenAll(grains.Select(grain => grain.Deactivated))
            .WaitAsync(DeactivationTimeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Type? FindClass(GrainType grainType) =>
        classes.TryGetGrainClass(grainType, out Type? type) && type.Assembly == typeof(NodeGrains).Assembly ? type : null;

    private sealed class Activator(EmbeddedNode node, ConcurrentDictionary<IGrainContext, bool> active, ObjectFactory create)
        : IGrainActivator
    {
        public object CreateInstance(IGrainContext context)
        {
            // Register first, so that a concurrent shutdown either sees the grain or makes its creation fail.
            active[context] = true;
            try
            {
                return create(node.Services, null);
            }
            catch
            {
                active.TryRemove(context, out _);
                throw;
            }
        }

        public ValueTask DisposeInstance(IGrainContext context, object instance)
        {
            active.TryRemove(context, out _);
            if (instance is IAsyncDisposable disposable)
            {
                return disposable.DisposeAsync();
            }
            (instance as IDisposable)?.Dispose();
            return default;
        }
    }
}
