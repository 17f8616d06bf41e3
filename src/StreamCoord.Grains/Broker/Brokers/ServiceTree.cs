using System.Diagnostics;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>Accesses the service's own znodes by paths relative to the <see cref="ServiceRoot"/>. Thread-safe.</summary>
internal sealed class ServiceTree(ICoordination tree, ZNodeOptions options)
{
    /// <inheritdoc cref="ICoordination.AppliedZxid"/>
    public Zxid AppliedZxid => tree.AppliedZxid;

    /// <summary>Runs an operation below the root. Paths in the reply are absolute.</summary>
    public Task<ZNodeReply> RequestAsync(ZNodeCaller caller, ZNodeOperation operation) => tree.RequestAsync(caller, Resolve(operation));

    /// <summary>Lists the children of a znode; empty if the znode does not exist.</summary>
    /// <exception cref="TreeRefusedException">The znode could not be read.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(string path)
    {
        ZNodeReply reply = await RequestAsync(ZNodeCaller.Service, new GetChildrenOperation(path));
        return reply.IsOk || reply.Error == ZNodeError.NoNode
            ? reply.Names ?? []
            : throw new TreeRefusedException($"{Resolve(path)} could not be read: {reply.Error}: {reply.Message}");
    }

    /// <summary>Returns false if the tree's log shows that a path has had no event after a zxid.</summary>
    public async Task<bool> MayHaveChangedAsync(string path, Zxid after)
    {
        try
        {
            return await tree.ReadHistoryAsync(ZNodeCaller.Service, Resolve(path), WatchKinds.Persistent, after, default).AnyAsync();
        }
        catch (HistoryGoneException)
        {
            return true;
        }
    }

    /// <inheritdoc cref="ICoordination.SyncAsync"/>
    public Task<Zxid> SyncAsync() => tree.SyncAsync();

    /// <inheritdoc cref="ICoordination.ResumeSessionAsync"/>
    public Task<ZNodeReply> ResumeSessionAsync(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs) =>
        tree.ResumeSessionAsync(session, password, timeoutMs);

    private string Resolve(string path) => options.ServiceRoot.ToAbsolute(path);

    // Also runs for the default root, so that every test detects an operation that is missing here.
    private ZNodeOperation Resolve(ZNodeOperation operation) =>
        operation switch
        {
            CreateOperation create => create with { Path = Resolve(create.Path) },
            DeleteOperation delete => delete with { Path = Resolve(delete.Path) },
            DeleteTreeOperation delete => delete with { Path = Resolve(delete.Path) },
            SetDataOperation set => set with { Path = Resolve(set.Path) },
            SetAclOperation set => set with { Path = Resolve(set.Path) },
            CheckOperation check => check with { Path = Resolve(check.Path) },
            CheckMissingOperation check => check with { Path = Resolve(check.Path) },
            ExistsOperation exists => exists with { Path = Resolve(exists.Path) },
            GetDataOperation get => get with { Path = Resolve(get.Path) },
            GetChildrenOperation get => get with { Path = Resolve(get.Path) },
            GetAclOperation get => get with { Path = Resolve(get.Path) },
            CountDescendantsOperation count => count with { Path = Resolve(count.Path) },
            MultiOperation multi => new MultiOperation([.. multi.Operations.Select(Resolve).Cast<WriteOperation>()]),
            MultiReadOperation multi => new MultiReadOperation([.. multi.Operations.Select(Resolve).Cast<ReadOperation>()]),
            OpenSessionOperation or CloseSessionOperation => operation,
            _ => throw new UnreachableException($"{operation.GetType().Name} is not supported on service znodes."),
        };
}
