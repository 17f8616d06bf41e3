namespace StreamCoord.Grains.Placement;

/// <summary>A candidate node for replica placement. Immutable.</summary>
/// <param name="Node">The node.</param>
/// <param name="Rack">The rack, or null if not configured. All nodes without a rack count as one rack.</param>
internal readonly record struct PlacedNode(NodeId Node, string? Rack);
