using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Creates any missing base znodes at startup. Users can read all of them and create children of /admin/delete_topics. Stateless. /config
/// is not a base znode because applications use that name too; <see cref="TopicStore"/> creates it with the first topic.
/// </summary>
internal sealed class BaseNodes(ServiceTree tree, ClusterIdentity identity, IClusterStore store)
{
    /// <summary>Lets any client request a topic deletion, as in Kafka.</summary>
    private static readonly IReadOnlyList<AclEntry> Requestable = [new(ZNodePermissions.Read | ZNodePermissions.Create, "world", "anyone")];

    private static readonly string[] Paths = ["/brokers", BrokerPaths.Ids, TopicPaths.Topics, "/admin", TopicPaths.Deletions, "/cluster"];

    /// <summary>Whether <see cref="CompleteAsync"/> has ever been called on this tree.</summary>
    public Task<bool> AreCompleteAsync() => ExistsAsync(BrokerPaths.ClusterId);

    /// <summary>Writes the cluster's id into a tree that was restored from another cluster's backup.</summary>
    public async Task CorrectClusterIdAsync()
    {
        byte[] expected = ClusterIdNode.Write(identity.ClusterId);
        ZNodeReply found = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(BrokerPaths.ClusterId));
        if (found.IsOk && found.Data?.Span.SequenceEqual(expected) != true)
        {
            Require(await tree.RequestAsync(ZNodeCaller.Service, new SetDataOperation(BrokerPaths.ClusterId, expected)));
        }
    }

    /// <summary>Creates the missing base znodes, except the cluster id.</summary>
    public async Task CreateMissingAsync()
    {
        List<WriteOperation> creates = [];
        foreach (string path in Paths)
        {
            if (!await ExistsAsync(path))
            {
                creates.Add(new CreateOperation(path, null, path == TopicPaths.Deletions ? Requestable : AclEntry.ReadOnly));
            }
        }
        if (creates.Count > 0)
        {
            Require(await tree.RequestAsync(ZNodeCaller.Service, new MultiOperation(creates)));
        }
    }

    /// <summary>Creates the cluster id znode, which marks the tree as initialized and the topic migration as finished.</summary>
    public async Task CompleteAsync()
    {
        Require(
            await tree.RequestAsync(
                ZNodeCaller.Service,
                new MultiOperation(PreviousRelease.MarkNewCluster(identity.ClusterId, store.IsShared))
            )
        );
        await CreateAsync(BrokerPaths.ClusterId, ClusterIdNode.Write(identity.ClusterId));
    }

    private async Task CreateAsync(string path, byte[] data) =>
        Require(await tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(path, data, AclEntry.ReadOnly)));

    private async Task<bool> ExistsAsync(string path) => (await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path))).IsOk;

    private static void Require(ZNodeReply reply)
    {
        // Another silo may have created them first.
        if (!reply.IsOk && reply.Error != ZNodeError.NodeExists)
        {
            throw new TreeRefusedException($"The znodes that topics need could not be created: {reply.Error}: {reply.Message}");
        }
    }
}
