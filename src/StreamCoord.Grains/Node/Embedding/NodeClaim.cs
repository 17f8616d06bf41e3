namespace StreamCoord.Grains.Embedding;

/// <summary>The node that a silo runs or is about to run.</summary>
/// <param name="ClusterId">The cluster of its data directory.</param>
/// <param name="Node">The node id.</param>
/// <param name="IsShared">Whether it uses a shared database.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.NodeClaim")]
internal sealed record NodeClaim([property: Id(0)] string ClusterId, [property: Id(1)] NodeId Node, [property: Id(2)] bool IsShared)
{
    /// <summary>Whether the node accepts calls.</summary>
    [Id(3)]
    public bool IsRunning { get; init; }

    /// <summary>Nodes of different clusters would share their topic grains, so they cannot run in one Orleans cluster.</summary>
    public bool ConflictsWith(NodeClaim other) => !IsShared || !other.IsShared || ClusterId != other.ClusterId;
}
