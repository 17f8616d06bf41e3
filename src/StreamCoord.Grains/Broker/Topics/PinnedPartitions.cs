using System.Globalization;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Remembers the partitions whose replicas a user has chosen, so that balancing leaves them alone. Each request adds an empty znode named
/// <c>topic id:first partition:count</c>, so concurrent requests never conflict. Stateless and thread-safe.
/// </summary>
internal sealed class PinnedPartitions(ServiceTree tree, IClusterStore store)
{
    private const string Root = "/streamcoord/pinned";

    /// <summary>Pins a range of partitions. A standalone silo offers no choice, and the tree may be down while it is reassigned.</summary>
    public async Task PinAsync(TopicId topicId, int first, int count)
    {
        if (store.IsShared && topicId != TreePartition.TopicId)
        {
            await RunAsync(new CreateOperation(Root, null, AclEntry.ReadOnly), ZNodeError.NodeExists);
            await RunAsync(new CreateOperation($"{Root}/{topicId}:{first}:{count}", null, AclEntry.ReadOnly), ZNodeError.NodeExists);
        }
    }

    /// <summary>Unpins all partitions of a topic.</summary>
    public async Task ReleaseAsync(TopicId topicId)
    {
        foreach (string name in (await tree.ListAsync(Root)).Where(name => name.StartsWith($"{topicId}:", StringComparison.Ordinal)))
        {
            await RunAsync(new DeleteOperation($"{Root}/{name}"), ZNodeError.NoNode);
        }
    }

    public async Task<HashSet<(TopicId TopicId, int Partition)>> ReadAsync() =>
        [
            .. from name in await tree.ListAsync(Root)
            let parts = name.Split(':')
            let topicId = new TopicId(Guid.Parse(parts[0]))
            from partition in Enumerable.Range(
                int.Parse(parts[1], CultureInfo.InvariantCulture),
                int.Parse(parts[2], CultureInfo.InvariantCulture)
            )
            select (topicId, partition),
        ];

    private async Task RunAsync(WriteOperation write, ZNodeError harmless)
    {
        if (await tree.RequestAsync(ZNodeCaller.Service, write) is { IsOk: false } reply && reply.Error != harmless)
        {
            throw new TreeRefusedException($"{Root} could not be changed: {reply.Error}: {reply.Message}");
        }
    }
}
