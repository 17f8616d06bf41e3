using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Gives each silo its own activation of a grain, outside the grain directory. A call always reaches the activation on the silo it goes
/// through.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SiloLocalPlacement")]
internal sealed class SiloLocalPlacement : PlacementStrategy
{
    /// <inheritdoc/>
    public override bool IsUsingGrainDirectory => false;
}

/// <summary>Places a grain class by <see cref="SiloLocalPlacement"/>.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class SiloLocalPlacementAttribute() : PlacementAttribute(new SiloLocalPlacement());

/// <summary>Chooses the local silo.</summary>
internal sealed class SiloLocalPlacementDirector : IPlacementDirector
{
    /// <inheritdoc/>
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context) =>
        Task.FromResult(context.LocalSilo);
}
