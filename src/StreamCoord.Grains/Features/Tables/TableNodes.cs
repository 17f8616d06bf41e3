using StreamCoord.Clocks;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Tables;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tables;

/// <summary>The znodes of tables: one for each topic's state and each deletion. Failures are <see cref="TableException"/>s.</summary>
/// <remarks>Thread-safe. A state's znode stays until its topic is deleted, so that its version never repeats.</remarks>
internal sealed class TableNodes(ServiceTree tree, TimeProvider time, Attempts attempts) : ITableDeletions, ITierTenant
{
    private const string Root = "/streamcoord/tables";
    public const string States = $"{Root}/topics";
    private const string Deletions = $"{Root}/deletions";
    private const int Missing = -1;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public ITableLedger LedgerOf(TableTopic topic) => new Ledger(this, topic);

    /// <summary>Waits until this silo's tree has every commit that has completed.</summary>
    public Task SyncAsync() => CallAsync(tree.SyncAsync());

    public async Task<(TableState? State, int Version)> ReadAsync(TopicId topicId) =>
        await RequestAsync(new GetDataOperation(PathOf(topicId)), ZNodeError.NoNode) is { IsOk: true } found
            ? (found.Data is { IsEmpty: false } data ? TableJson.Read<TableState>(data.Span) : null, found.Stat!.Value.Version)
            : (null, Missing);

    /// <summary>Returns the topics that have or had a table.</summary>
    public async Task<IEnumerable<TopicId>> ListTopicsAsync() =>
        ((await RequestAsync(new GetChildrenOperation(States), ZNodeError.NoNode)).Names ?? []).Select(name => new TopicId(
            Guid.Parse(name)
        ));

    /// <summary>Returns the tables whose files are not in an owner's folder. Without tables, it does not ask for the owner.</summary>
    public async Task<List<(TopicId TopicId, TableState State)>> ListElsewhereAsync(Func<Task<string>> findOwner)
    {
        (List<(TopicId, TableState)> found, string? owner) = ([], null);
        foreach (TopicId topicId in await ListTopicsAsync())
        {
            if ((await ReadAsync(topicId)).State is { } state && state.Owner != (owner ??= await findOwner()))
            {
                found.Add((topicId, state));
            }
        }
        return found;
    }

    public async Task<string?> DescribeCopyingAsync(Func<Task<string>> findFolder)
    {
        int count = 0;
        return await attempts.TryAsync(async () => count = (await ListElsewhereAsync(findFolder)).Count) is { } failure
                ? $"Tables may still have to be copied: {failure}"
            : count > 0
                ? $"{count} table(s) are still being copied from a data directory, or from the cluster that this one was restored or "
                    + "branched off from. Keep their files."
            : null;
    }

    /// <summary>Drops a table's state, and records the deletion of its files. Returns false if there was no table.</summary>
    public async Task<bool> DeleteAsync(TopicId topicId, bool isTopicDeleted)
    {
        while (true)
        {
            (TableState? state, int version) = await ReadAsync(topicId);
            WriteOperation drop = isTopicDeleted
                ? new DeleteOperation(PathOf(topicId), version)
                : new SetDataOperation(PathOf(topicId), null, version);
            if (version == Missing || await TryWriteAsync([drop], state is null ? null : new(state.Owner, state.Id, time.Read().NowMs)))
            {
                return state is not null;
            }
            await SyncAsync();
        }
    }

    public async IAsyncEnumerable<(string Name, long Zxid, TableDeletion Deletion)> ListAsync()
    {
        foreach (
            string name in ((await RequestAsync(new GetChildrenOperation(Deletions), ZNodeError.NoNode)).Names ?? []).Order(
                StringComparer.Ordinal
            )
        )
        {
            if (await RequestAsync(new GetDataOperation($"{Deletions}/{name}"), ZNodeError.NoNode) is { Data: { } data, Stat: { } stat })
            {
                yield return (name, stat.Czxid.Value, TableJson.Read<TableDeletion>(data.Span)!);
            }
        }
    }

    public Task ForgetAsync(string name) => RequestAsync(new DeleteOperation($"{Deletions}/{name}"), ZNodeError.NoNode);

    /// <summary>Also for an absolute path, below any service root.</summary>
    public static bool IsState(string path) => path.Contains($"{States}/", StringComparison.Ordinal);

    public static string PathOf(TopicId topicId) => $"{States}/{topicId}";

    private async Task<bool> TryWriteAsync(WriteOperation[] writes, TableDeletion? deletion)
    {
        WriteOperation[] recorded = deletion is null
            ? []
            : [new CreateOperation($"{Deletions}/", TableJson.Write(deletion), AclEntry.ReadOnly, CreateMode.PersistentSequential)];
        return (
            await RequestAsync(
                new MultiOperation([.. writes, .. recorded]),
                ZNodeError.BadVersion,
                ZNodeError.NodeExists,
                ZNodeError.NoNode
            )
        ).IsOk;
    }

    private async Task<ZNodeReply> RequestAsync(ZNodeOperation operation, params ZNodeError[] accepted)
    {
        ZNodeReply reply = await CallAsync(tree.RequestAsync(ZNodeCaller.Service, operation));
        return reply.IsOk || accepted.Contains(reply.Error)
            ? reply
            : throw new TableException($"A request to the tables' znodes failed: {reply.Error}: {reply.Message}");
    }

    private async Task<T> CallAsync<T>(Task<T> call)
    {
        try
        {
            return await call.WaitAsync(Timeout, time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new TableException($"The tables' znodes are unavailable: {failure.Brief()}", failure);
        }
    }

    private sealed class Ledger(TableNodes nodes, TableTopic topic) : ITableLedger
    {
        public Task<(TableState? State, int Version)> ReadAsync() => nodes.ReadAsync(topic.TopicId);

        public Task<bool> TryWriteAsync(TableState state, int version, TableDeletion? deletion) =>
            nodes.TryWriteAsync(
                version == Missing
                    ? Create(TableJson.Write(state))
                    : [new SetDataOperation(PathOf(topic.TopicId), TableJson.Write(state), version)],
                deletion
            );

        // A topic's deletion removes its state once, so none may appear after that has begun.
        private WriteOperation[] Create(byte[] data) =>
            [
                new CheckOperation(TopicPaths.Topic(topic.Name)),
                new CheckMissingOperation(TopicPaths.Deletion(topic.Name)),
                .. ((string[])[Root, States, Deletions]).Select(path => new CreateOperation(path, null, AclEntry.ReadOnly, MayExist: true)),
                new CreateOperation(PathOf(topic.TopicId), data, AclEntry.ReadOnly),
            ];
    }
}
