using StreamCoord.Grains.Brokers;
using StreamCoord.Replication;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>Reads and writes topic znodes. A single transaction creates a topic, and a single transaction deletes it.</summary>
/// <remarks>
/// Stateless and thread-safe; znode versions detect concurrent changes. A completed write is durable and visible to all later reads on this
/// silo. A write with an unknown outcome throws.
/// </remarks>
internal sealed class TopicStore(ServiceTree tree, IEnumerable<ITopicRule> rules, SchemaLedger? schemas = null)
{
    /// <summary>Below any configurable limit on a multi, and small enough not to delay other writes.</summary>
    private const int DeletesMax = 500;

    private const int DeletionAttemptsMax = 10;

    /// <summary>The ACL of the topic znodes that only the service writes.</summary>
    private static readonly IReadOnlyList<AclEntry> ReadOnly = AclEntry.ReadOnly;

    /// <summary>Lets any client set a topic's configuration, as in Kafka.</summary>
    private static readonly IReadOnlyList<AclEntry> Writable = [new(ZNodePermissions.Read | ZNodePermissions.Write, "world", "anyone")];

    /// <summary>Guards a write. One that got no response can arrive much later, when another topic has this name.</summary>
    public static CheckOperation StillExists(string name, StoredTopic topic) => new(TopicPaths.Topic(name)) { Czxid = topic.Czxid };

    /// <summary>Waits until this silo's tree has applied every acknowledged write.</summary>
    public Task SyncAsync() => tree.SyncAsync();

    /// <summary>Reads a topic. Returns null if it does not exist.</summary>
    /// <exception cref="TopicZNodeException">One of the topic's service-owned znodes contains invalid data.</exception>
    public async Task<StoredTopic?> ReadAsync(string name)
    {
        ZNodeReply reply = await tree.RequestAsync(
            ZNodeCaller.Service,
            new MultiReadOperation([new GetDataOperation(TopicPaths.Topic(name)), new GetDataOperation(TopicPaths.Record(name))])
        );
        IReadOnlyList<ZNodeReply> nodes = Require(reply).Results!;
        (ZNodeReply topic, ZNodeReply recorded) = (nodes[0], nodes[1]);
        if (topic.Error == ZNodeError.NoNode)
        {
            return null;
        }
        (TopicId topicId, IReadOnlyList<Assignment> assignments) = TopicNode.Read(name, DataOf(topic).Span);
        TopicRecordNode record = TopicRecordNode.Read(TopicPaths.Record(name), DataOf(recorded).Span);
        var stored = new StoredTopic
        {
            TopicId = topicId,
            Assignments = assignments,
            Version = topic.Stat!.Value.Version,
            Czxid = topic.Stat.Value.Czxid,
            Configs = record.Config,
            ConfigZxid = recorded.Stat!.Value.Mzxid,
            Written = await ReadConfigAsync(name, record, recorded.Stat.Value.Mzxid),
            IsBeingDeleted = await ExistsAsync(TopicPaths.Deletion(name)),
        };
        foreach (ITopicRule rule in rules)
        {
            stored = await rule.ProtectAsync(name, stored);
        }
        // Once a deletion is decided, no rule can stop it, because logs may be gone.
        return stored.IsBeingDeleted
            ? stored
            : stored with
            {
                IsBeingDeleted = await ExistsAsync(TopicPaths.Decision(DeletedTopic.IdOf(stored.Czxid))),
            };
    }

    /// <summary>Whether the schema registry writes the topic. Sees every registry write that has completed.</summary>
    public async Task<bool> HoldsSchemasAsync(string name, TopicId topicId) =>
        schemas is not null && await schemas.HoldsAsync(name, topicId, syncs: true);

    /// <summary>The topic that has this name or one that collides with it, or null.</summary>
    public async Task<string?> FindNameAsync(string name) => (await FindRecordAsync(name))?.Topic;

    /// <summary>The name and effective configuration of that topic, or null.</summary>
    public async Task<TopicRecordNode?> FindRecordAsync(string name)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(TopicPaths.Record(name)));
        return reply.Error == ZNodeError.NoNode ? null : TopicRecordNode.Read(TopicPaths.Record(name), DataOf(Require(reply)).Span);
    }

    /// <summary>
    /// Creates the topic's znodes in one transaction, after creating the config parents if needed. Returns
    /// <see cref="ZNodeError.NodeExists"/> if the name or a colliding one is taken, or <see cref="ZNodeError.BadArguments"/> if the topic
    /// is too large for a znode. The transaction includes <paramref name="others"/>, and returns their <see cref="ZNodeError.BadVersion"/>.
    /// </summary>
    /// <exception cref="TreeRefusedException">
    /// The outcome is not known; or /config is a user's ephemeral znode, which can have no children.
    /// </exception>
    public async Task<ZNodeReply> CreateAsync(
        string name,
        TopicId topicId,
        IReadOnlyList<IReadOnlyList<NodeId>> assignment,
        IReadOnlyDictionary<string, string> configs,
        params WriteOperation[] others
    )
    {
        WriteOperation[] creates =
        [
            new CreateOperation(TopicPaths.Record(name), TopicRecordNode.Write(name, configs), ReadOnly),
            new CreateOperation(TopicPaths.Topic(name), TopicNode.Write(topicId, [.. assignment.Select(Assignment.Of)]), ReadOnly),
            new CreateOperation(TopicPaths.Config(name), TopicConfigNode.Write(configs), Writable),
            .. others,
        ];
        ZNodeReply reply = await WriteAsync(creates);
        if (reply.Error == ZNodeError.NoNode)
        {
            await CreateConfigParentsAsync();
            reply = await WriteAsync(creates);
        }
        return reply.Error is ZNodeError.NodeExists or ZNodeError.BadArguments or ZNodeError.BadVersion ? reply : Require(reply);
    }

    /// <summary>
    /// Adds partitions. Returns <see cref="ZNodeError.BadArguments"/> if the topic would be too large for a znode. The transaction includes
    /// <paramref name="others"/>. With some, it returns <see cref="ZNodeError.BadVersion"/> instead of throwing it.
    /// </summary>
    public async Task<ZNodeReply> GrowAsync(
        string name,
        StoredTopic topic,
        IReadOnlyList<Assignment> assignments,
        params WriteOperation[] others
    )
    {
        ZNodeReply reply = await AssignAsync(name, topic, assignments, others);
        return reply.Error == ZNodeError.BadArguments || (reply.Error == ZNodeError.BadVersion && others is not [])
            ? reply
            : Require(reply);
    }

    /// <summary>Writes the replica assignments. Errors are returned in the reply.</summary>
    public async Task<ZNodeReply> AssignAsync(
        string name,
        StoredTopic topic,
        IReadOnlyList<Assignment> assignments,
        params WriteOperation[] others
    )
    {
        var set = new SetDataOperation(TopicPaths.Topic(name), TopicNode.Write(topic.TopicId, assignments), topic.Version);
        ZNodeReply reply = await WriteAsync([set, StillExists(name, topic), .. others]);
        return reply.IsOk ? reply.Results![0] : reply;
    }

    /// <summary>
    /// Writes a configuration and makes it effective. Returns <see cref="ZNodeError.BadVersion"/> and changes nothing if the config znode
    /// has changed since <paramref name="topic"/> was read.
    /// </summary>
    public async Task<ZNodeReply> ConfigureAsync(string name, StoredTopic topic, IReadOnlyDictionary<string, string> configs)
    {
        ZNodeReply reply = await tree.RequestAsync(
            ZNodeCaller.Service,
            new MultiOperation([
                new SetDataOperation(TopicPaths.Config(name), TopicConfigNode.Write(configs), topic.Written.Version),
                new SetDataOperation(TopicPaths.Record(name), TopicRecordNode.Write(name, configs)),
                StillExists(name, topic),
            ])
        );
        return reply.Error == ZNodeError.BadVersion ? reply : Require(reply);
    }

    /// <summary>
    /// Makes effective a configuration that a client wrote to the config znode. Returns <see cref="ZNodeError.BadVersion"/> and changes
    /// nothing if the znode has changed again.
    /// </summary>
    public async Task<ZNodeReply> AdoptAsync(string name, StoredTopic topic)
    {
        WrittenConfig written = topic.Written;
        ZNodeReply reply = await WriteAsync([
            new CheckOperation(TopicPaths.Config(name), written.Version),
            new SetDataOperation(TopicPaths.Record(name), TopicRecordNode.Write(name, written.Configs!)),
            StillExists(name, topic),
        ]);
        return reply.Error == ZNodeError.BadVersion ? reply : Require(reply);
    }

    /// <summary>Writes a persistent deletion request, which survives the requester's session.</summary>
    public async Task BeginDeletionAsync(string name, StoredTopic topic)
    {
        string path = TopicPaths.Deletion(name);
        ZNodeReply present = await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path));
        var create = new CreateOperation(path, null, ReadOnly);
        if (present.Error == ZNodeError.NoNode)
        {
            Require(await WriteAsync([StillExists(name, topic), create]));
        }
        else if (Require(present).Stat!.Value.EphemeralOwner != SessionId.None)
        {
            Require(await WriteAsync([StillExists(name, topic), new DeleteOperation(path), create]));
        }
    }

    /// <summary>
    /// Deletes the descendants of the topic znode in batches, then the topic's znodes and the deletion request in one transaction.
    /// </summary>
    public async Task DeleteAsync(string name, StoredTopic topic)
    {
        await DeleteBelowAsync(TopicPaths.Topic(name));
        string[] paths = [TopicPaths.Topic(name), TopicPaths.Config(name), TopicPaths.Record(name), TopicPaths.Deletion(name)];
        for (int attempt = 1; ; attempt++)
        {
            // Users can create children under their own request znodes.
            await DeleteBelowAsync(TopicPaths.Deletion(name));
            ZNodeReply reply = await DeleteAllAsync(paths, StillExists(name, topic));
            if (reply.IsOk)
            {
                return;
            }
            if (attempt == DeletionAttemptsMax || reply.Error is not (ZNodeError.NotEmpty or ZNodeError.NoNode))
            {
                Require(reply);
            }
        }
    }

    /// <summary>Returns the transaction that requested a deletion, or zero.</summary>
    public async Task<Zxid> FindRequestAsync(string name) =>
        (await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(TopicPaths.Deletion(name)))).Stat?.Czxid ?? Zxid.Zero;

    /// <summary>Removes a deletion request that has no topic to delete.</summary>
    public async Task DropRequestAsync(string name)
    {
        await DeleteBelowAsync(TopicPaths.Deletion(name));
        await DeleteAllAsync([TopicPaths.Deletion(name)]);
    }

    /// <summary>True when a znode exists.</summary>
    public async Task<bool> ExistsAsync(string path) => (await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path))).IsOk;

    /// <summary>Applies the operations atomically. Errors are returned in the reply.</summary>
    public Task<ZNodeReply> WriteAsync(IReadOnlyList<WriteOperation> operations) =>
        tree.RequestAsync(ZNodeCaller.Service, new MultiOperation(operations));

    // /config may already exist with user data, because applications use that name too.
    private async Task CreateConfigParentsAsync()
    {
        foreach (
            CreateOperation create in new[]
            {
                new CreateOperation(TopicPaths.ConfigRoot, null, AclEntry.Open),
                new CreateOperation(TopicPaths.Configs, null, ReadOnly),
            }
        )
        {
            ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, create);
            if (reply.Error != ZNodeError.NodeExists)
            {
                Require(reply);
            }
        }
    }

    private async Task DeleteBelowAsync(string root)
    {
        List<string> paths = [];
        var open = new Queue<string>([root]);
        while (open.TryDequeue(out string? path))
        {
            foreach (string child in await tree.ListAsync(path))
            {
                paths.Add($"{path}/{child}");
                open.Enqueue(paths[^1]);
            }
        }
        paths.Reverse();
        foreach (string[] chunk in paths.Chunk(DeletesMax))
        {
            Require(await DeleteAllAsync(chunk));
        }
    }

    private async Task<ZNodeReply> DeleteAllAsync(string[] paths, params WriteOperation[] conditions)
    {
        List<WriteOperation> deletes = [];
        foreach (string path in paths)
        {
            if (await ExistsAsync(path))
            {
                deletes.Add(new DeleteOperation(path));
            }
        }
        return deletes.Count == 0 ? new ZNodeReply() : await WriteAsync([.. conditions, .. deletes]);
    }

    // The record znode is written with or after every applied configuration, so the config znode is read only if it is newer.
    private async Task<WrittenConfig> ReadConfigAsync(string name, TopicRecordNode record, Zxid recorded)
    {
        string path = TopicPaths.Config(name);
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path));
        if (reply.IsOk && reply.Stat!.Value.Mzxid > recorded)
        {
            reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
            string? problem = TopicConfigNode.TryRead(DataOf(reply).Span, out IReadOnlyDictionary<string, string> configs);
            return new WrittenConfig(
                problem is null ? configs : null,
                problem,
                Require(reply).Stat!.Value.Version,
                reply.Stat!.Value.Mzxid
            );
        }
        return reply.IsOk
            ? new WrittenConfig(record.Config, null, reply.Stat!.Value.Version, reply.Stat.Value.Mzxid)
            : new WrittenConfig(null, "It does not exist.", WriteOperation.AnyVersion, Zxid.Zero);
    }

    private static ReadOnlyMemory<byte> DataOf(ZNodeReply node) => node.Data ?? ReadOnlyMemory<byte>.Empty;

    private static ZNodeReply Require(ZNodeReply reply) =>
        reply.IsOk ? reply : throw new TreeRefusedException($"The znode request failed with {reply.Error}: {reply.Message}");
}
