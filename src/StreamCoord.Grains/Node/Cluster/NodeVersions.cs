namespace StreamCoord.Grains.Cluster;

/// <summary>Finds the nodes that can be called during a rolling upgrade.</summary>
internal static class NodeVersions
{
    /// <summary>The live nodes that have a grain type. A silo of an older version could not decode a call to it.</summary>
    public static IEnumerable<NodeId> WithGrain(this IClusterNodes nodes, IClusterManifestProvider manifests, string grainType) =>
        nodes
            .Alive.Select(replica => replica.Node)
            .Distinct()
            .Where(node =>
                node == nodes.Self
                || (
                    nodes.Find(node) is { } silo
                    && manifests.Current.Silos.GetValueOrDefault(silo)?.Grains.ContainsKey(GrainType.Create(grainType)) == true
                )
            );
}
