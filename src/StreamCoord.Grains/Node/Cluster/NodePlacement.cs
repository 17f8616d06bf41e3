using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Placement;
using Orleans.Runtime.Placement;
using StreamCoord.Grains.Embedding;

namespace StreamCoord.Grains.Cluster;

/// <summary>Places an activation on the node named in its key (<see cref="NodeKey"/>), without using the grain directory.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.NodePlacement")]
internal sealed class NodePlacement : PlacementStrategy
{
    /// <inheritdoc/>
    public override bool IsUsingGrainDirectory => false;
}

/// <summary>Places a grain class by <see cref="NodePlacement"/>.</summary>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
internal sealed class NodePlacementAttribute() : PlacementAttribute(new NodePlacement());

/// <summary>Chooses the node that the key names.</summary>
internal sealed class NodePlacementDirector(IServiceProvider services) : IPlacementDirector
{
    /// <inheritdoc/>
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        (NodeId node, string _) = NodeKey.Parse(target.GrainIdentity.Key.ToString()!);
        return EmbeddedNode.ServicesOf(services).GetRequiredService<IClusterNodes>().Find(node) is { } silo
            ? Task.FromResult(silo)
            : Task.FromException<SiloAddress>(new SiloUnavailableException($"Node {node} is offline."));
    }
}

/// <summary>The key of a node-bound grain: the node id, '/', and the grain's own key.</summary>
internal static class NodeKey
{
    /// <summary>Builds a key.</summary>
    public static string Of(NodeId node, string key) => string.Create(CultureInfo.InvariantCulture, $"{node.Value}/{key}");

    /// <summary>Parses a key.</summary>
    public static (NodeId Node, string Key) Parse(string text)
    {
        int at = text.IndexOf('/', StringComparison.Ordinal);
        return (new NodeId(int.Parse(text.AsSpan(0, at), NumberStyles.None, CultureInfo.InvariantCulture)), text[(at + 1)..]);
    }
}
