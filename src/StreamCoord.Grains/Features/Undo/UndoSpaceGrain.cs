using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Undo;

/// <summary>Tells whether a node's disk has room to keep a deleted topic. Key: the node.</summary>
[Alias("StreamCoord.IUndoSpaceGrain")]
internal interface IUndoSpaceGrain : IGrainWithStringKey
{
    /// <inheritdoc cref="PurgeJob.WouldPurgeAsync"/>
    [Alias("FindShortage")]
    Task<bool> FindShortage(TopicId topicId);
}

/// <inheritdoc cref="IUndoSpaceGrain"/>
[Reentrant, NodePlacement, GrainType("undo-space")]
internal sealed class UndoSpaceGrain(PurgeJob purges) : Grain, IUndoSpaceGrain
{
    public Task<bool> FindShortage(TopicId topicId) => purges.WouldPurgeAsync(topicId);
}

/// <inheritdoc cref="IUndoSpace"/>
internal sealed class UndoSpace(IGrainFactory grains, IClusterNodes nodes, Attempts attempts, TimeProvider time) : IUndoSpace
{
    /// <summary>A frozen silo must not hold up a deletion. It counts as having room.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    public async Task<NodeId?> FindShortNodeAsync(TopicId topicId, IEnumerable<NodeId> holders)
    {
        NodeId?[] found = await Task.WhenAll(nodes.Running.Intersect(holders).Select(AskAsync));
        return Array.Find(found, node => node is not null);

        async Task<NodeId?> AskAsync(NodeId node)
        {
            bool isShort = false;
            await attempts.TryAsync(async () =>
                isShort = await grains.GetGrain<IUndoSpaceGrain>(NodeKey.Of(node, "")).FindShortage(topicId).WaitAsync(Patience, time)
            );
            return isShort ? node : null;
        }
    }
}
