using Orleans.Metadata;

namespace StreamCoord.Grains.Cluster;

/// <summary>Finds the nodes that can be called during a rolling upgrade.</summary>
internal static class NodeVersions
{
    /// <summary>The live nodes that have a grain type. A silo of an older version could not decode a call to it.</summary>
    public static IEnumerable<NodeId> WithGrain(this IClusterNodes nodes, IClusterManifestProvider manifests, string grainType) =>
        nodes.With(manifests, manifest => manifest.Grains.ContainsKey(GrainType.Create(grainType)));

    /// <summary>The live nodes that have a grain interface.</summary>
    public static IEnumerable<NodeId> WithInterface(this IClusterNodes nodes, IClusterManifestProvider manifests, string type) =>
        nodes.With(manifests, manifest => manifest.Interfaces.ContainsKey(GrainInterfaceType.Create(type)));

    private static IEnumerable<NodeId> With(this IClusterNodes nodes, IClusterManifestProvider manifests, Func<GrainManifest, bool> has) =>
        nodes
            .Alive.Select(replica => replica.Node)
            .Distinct()
            .Where(node =>
                node == nodes.Self
                || (nodes.Find(node) is { } silo && manifests.Current.Silos.GetValueOrDefault(silo) is { } manifest && has(manifest))
            );
}
