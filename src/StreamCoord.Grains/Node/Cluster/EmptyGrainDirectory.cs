using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.GrainDirectory;
using Orleans.Metadata;
using Orleans.Runtime.GrainDirectory;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// The directory of the grains whose key or caller decides where they run. Orleans never registers them, but would still look each one up
/// before its first call, on whichever silo owns its hash. A new group would then wait for a third silo that is paused or unreachable.
/// </summary>
internal sealed class EmptyGrainDirectory : IGrainDirectory, IGrainDirectoryResolver
{
    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IGrainDirectoryResolver, EmptyGrainDirectory>());

    public bool TryResolveGrainDirectory(
        GrainType grainType,
        GrainProperties? properties,
        [NotNullWhen(true)] out IGrainDirectory? grainDirectory
    )
    {
        string? placement = properties?.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy);
        grainDirectory = placement is nameof(SiloLocalPlacement) or nameof(NodePlacement) ? this : null;
        return grainDirectory is not null;
    }

    public Task<GrainAddress?> Lookup(GrainId grainId) => Task.FromResult<GrainAddress?>(null);

    public Task<GrainAddress?> Register(GrainAddress address) => Task.FromResult<GrainAddress?>(address);

    public Task Unregister(GrainAddress address) => Task.CompletedTask;

    public Task UnregisterSilos(List<SiloAddress> siloAddresses) => Task.CompletedTask;
}
