using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace StreamCoord.Grains.Embedding;

/// <summary>Assigns the znode stream's queue to the live node with the lowest id. Orleans could choose a silo without a node.</summary>
internal sealed class NodeQueueBalancer(IServiceProvider services, EmbeddedNode node, ILogger<NodeQueueBalancer> logger)
    : QueueBalancerBase(services, logger)
{
    private QueueId[] _queues = [];

    /// <inheritdoc/>
    public override Task Initialize(IStreamQueueMapper queueMapper)
    {
        _queues = [.. queueMapper.GetAllQueues()];
        node.Changed += () => NotifyListeners().Ignore();
        return base.Initialize(queueMapper);
    }

    /// <inheritdoc/>
    public override IEnumerable<QueueId> GetMyQueues() =>
        node.Nodes is { } nodes && nodes.Alive.Min(replica => replica.Node.Value) == nodes.Self.Value ? _queues : [];

    /// <summary>Does nothing, because <see cref="EmbeddedNode.Changed"/> follows every change that matters.</summary>
    protected override void OnClusterMembershipChange(HashSet<SiloAddress> activeSilos) { }
}
