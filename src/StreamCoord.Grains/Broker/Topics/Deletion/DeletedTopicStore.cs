using System.Text.Json;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Reads and writes the znodes of deleted topics. They name users and groups, so no client may read them. Stateless. A completed write is
/// durable, and one with an unknown outcome throws.
/// </summary>
internal sealed class DeletedTopicStore(ServiceTree tree)
{
    /// <summary>Returns the write that replaces the version from which the record was derived.</summary>
    public static SetDataOperation Replace(DeletedTopic topic) => new(TopicPaths.Decision(topic.Id), Serialize(topic), topic.Version);

    public Task<IReadOnlyList<string>> ListAsync() => tree.ListAsync(TopicPaths.Decisions);

    /// <summary>Reads a record from this silo's tree, or returns null.</summary>
    public async Task<DeletedTopic?> FindAsync(string id)
    {
        ZNodeReply reply = await RequestAsync(new GetDataOperation(TopicPaths.Decision(id)), ZNodeError.NoNode);
        try
        {
            return reply.IsOk
                ? JsonSerializer.Deserialize(reply.Data.GetValueOrDefault().Span, DeletedTopicJson.Default.DeletedTopic)! with
                {
                    Version = reply.Stat!.Value.Version,
                    Zxid = reply.Stat.Value.Mzxid,
                }
                : null;
        }
        catch (JsonException failure)
        {
            throw new TopicZNodeException(
                $"The znode {TopicPaths.Decision(id)} is invalid: {failure.Message} Restore it from its history."
            );
        }
    }

    /// <summary>Reads a record with every change that was acknowledged before the call, or returns null.</summary>
    public async Task<DeletedTopic?> FindLatestAsync(string id)
    {
        await tree.SyncAsync();
        return await FindAsync(id);
    }

    /// <summary>Stores the record unless the deletion has one, and returns the one that counts.</summary>
    public async Task<DeletedTopic> EnsureAsync(DeletedTopic topic, CheckOperation stillExists)
    {
        await RequestAsync(
            new MultiOperation([
                stillExists,
                new CreateOperation(TopicPaths.Decisions, null, OwnedRoots.Secret, MayExist: true),
                new CreateOperation(TopicPaths.Decision(topic.Id), Serialize(topic), OwnedRoots.Secret),
            ]),
            ZNodeError.NodeExists
        );
        return await FindLatestAsync(topic.Id) ?? throw new TreeRefusedException($"Another silo has deleted topic '{topic.Name}'.");
    }

    /// <summary>Stores a changed record. Returns null if it has been changed or removed since it was read.</summary>
    public async Task<DeletedTopic?> TryReplaceAsync(DeletedTopic topic) =>
        await RequestAsync(Replace(topic), ZNodeError.BadVersion, ZNodeError.NoNode) is { IsOk: true, Stat: { } stat }
            ? topic with
            {
                Version = stat.Version,
                Zxid = stat.Mzxid,
            }
            : null;

    /// <summary>Adds a part of what a feature saves for the topic's return.</summary>
    public Task AttachAsync(DeletedTopic topic, string kind, byte[] data) =>
        RequestAsync(
            new CreateOperation($"{TopicPaths.Decision(topic.Id)}/{kind}-", data, OwnedRoots.Secret, CreateMode.PersistentSequential)
        );

    /// <summary>Adds a part unless one has its name, which begins with its kind. Returns false if the record has changed.</summary>
    public async Task<bool> TryAttachOnceAsync(DeletedTopic topic, string name, byte[] data)
    {
        string path = TopicPaths.Decision(topic.Id);
        var attach = new MultiOperation([
            new CheckOperation(path, topic.Version),
            new CreateOperation($"{path}/{name}", data, OwnedRoots.Secret, MayExist: true),
        ]);
        return (await RequestAsync(attach, ZNodeError.BadVersion, ZNodeError.NoNode)).IsOk;
    }

    public async Task<bool> IsAttachedAsync(DeletedTopic topic, string name) =>
        (await RequestAsync(new ExistsOperation($"{TopicPaths.Decision(topic.Id)}/{name}"), ZNodeError.NoNode)).IsOk;

    /// <summary>Reads those parts, oldest first.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAttachedAsync(DeletedTopic topic, string kind)
    {
        string path = TopicPaths.Decision(topic.Id);
        foreach (
            string name in (await tree.ListAsync(path))
                .Where(name => name.StartsWith(kind, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        )
        {
            yield return (await RequestAsync(new GetDataOperation($"{path}/{name}"))).Data.GetValueOrDefault();
        }
    }

    public Task RemoveAsync(DeletedTopic topic)
    {
        Invariant.Holds(!topic.IsKept);
        return RequestAsync(new DeleteTreeOperation(TopicPaths.Decision(topic.Id), NodesMax: int.MaxValue), ZNodeError.NoNode);
    }

    private static byte[] Serialize(DeletedTopic topic) =>
        JsonSerializer.SerializeToUtf8Bytes(topic, DeletedTopicJson.Default.DeletedTopic);

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation, params ZNodeError[] expected)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, operation);
        return reply.IsOk || expected.Contains(reply.Error)
            ? reply
            : throw new TreeRefusedException($"A request for {TopicPaths.Decisions} failed with {reply.Error}: {reply.Message}");
    }
}
