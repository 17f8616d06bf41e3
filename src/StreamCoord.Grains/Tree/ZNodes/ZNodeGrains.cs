using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Creates references to the tree's grains. Caches the type information that <see cref="IGrainFactory"/> reads from attributes on every
/// call, because cold znodes are looked up in tens of thousands. One per silo; thread-safe.
/// </summary>
internal sealed class ZNodeGrains(IGrainFactory grains, CoordinatorLocator leaders)
{
    private volatile LocatedSequencer? _sequencer;
    private readonly Lazy<GrainReference> _root = new(() => (GrainReference)grains.GetGrain<IZNodeGrain>("/"));

    /// <summary>The node that leads the tree's log, whether or not it is running.</summary>
    public NodeId SequencerNode => leaders.Of(TreePartition.TopicId, 0);

    /// <summary>The sequencer, on <see cref="SequencerNode"/>.</summary>
    public IZNodeTreeGrain Sequencer
    {
        get
        {
            NodeId node = SequencerNode;
            LocatedSequencer? located = _sequencer;
            if (located?.Node != node)
            {
                _sequencer = located = new LocatedSequencer(
                    node,
                    grains.GetGrain<IZNodeTreeGrain>(NodeKey.Of(node, IZNodeTreeGrain.TreeName))
                );
            }
            return located!.Grain;
        }
    }

    /// <summary>The grain of a path.</summary>
    public IZNodeGrain Find(string path)
    {
        GrainReference root = _root.Value;
        return (IZNodeGrain)grains.GetGrain(GrainId.Create(root.GrainId.Type, path), root.InterfaceType);
    }

    private sealed record LocatedSequencer(NodeId Node, IZNodeTreeGrain Grain);
}
