using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Metadata;
using Orleans.Placement;
using Orleans.Runtime.Placement;
using StreamCoord.Brokers;
using StreamCoord.Grains.Embedding;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Places the only activation of a grain on a silo that has finished starting. Orleans counts a silo as active much earlier, and one that
/// is slow or stuck then would block the grain for the whole cluster.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReadyPlacement")]
internal sealed class ReadyPlacement : PlacementStrategy;

/// <summary>
/// Places a grain class by <see cref="ReadyPlacement"/>. A <see cref="PlacementAttribute"/> would name the strategy to all silos, and an
/// older one, which does not have it, could then no longer call the grain.
/// </summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class ReadyPlacementAttribute : Attribute;

/// <summary>Applies <see cref="ReadyPlacementAttribute"/> on this silo.</summary>
internal sealed class ReadyPlacementResolver(GrainClassMap classes) : IPlacementStrategyResolver
{
    public static void Register(IServiceCollection services)
    {
        services.AddPlacementDirector<ReadyPlacement, ReadyPlacementDirector>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPlacementStrategyResolver, ReadyPlacementResolver>());
    }

    /// <inheritdoc/>
    public bool TryResolvePlacementStrategy(GrainType grainType, GrainProperties? properties, out PlacementStrategy result)
    {
        result = new ReadyPlacement();
        return classes.TryGetGrainClass(grainType, out Type? type) && type.IsDefined(typeof(ReadyPlacementAttribute), inherit: false);
    }
}

/// <summary>
/// Chooses a registered broker, preferably this one unless its disk has stalled. A silo that knows none yet chooses the leader of the tree.
/// </summary>
internal sealed class ReadyPlacementDirector(IServiceProvider services) : IPlacementDirector
{
    /// <inheritdoc/>
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        IServiceProvider node = EmbeddedNode.ServicesOf(services);
        (IClusterNodes nodes, IBrokers? brokers) = (node.GetRequiredService<IClusterNodes>(), node.GetService<IBrokers>());
        NodeId? leader = node.GetRequiredService<LeadershipCache>().Find(TreePartition.TopicId, 0)?.LeaderNode;
        bool isStalled = node.GetRequiredService<LogManager>().Stalls.IsStalled;
        SiloAddress[] compatible = context.GetCompatibleSilos(target);
        return Task.FromResult(
            nodes
                .Alive.Select(replica => replica.Node)
                .OrderBy(each => isStalled ? each == nodes.Self : each != nodes.Self)
                .Where(each => brokers?.Find(each) is not null)
                .Append(leader ?? nodes.Self)
                .Select(nodes.Find)
                .FirstOrDefault(compatible.Contains)
                ?? context.LocalSilo
        );
    }
}
