using Orleans.Concurrency;
using StreamCoord.Client;
using StreamCoord.Coordination;
using StreamCoord.Grains.Cluster;
using StreamCoord.Memory;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>An app's view of a znode on this silo. The data and the live watches are in the silo's <c>ZNodeGrain</c>.</summary>
[Reentrant, SiloLocalPlacement, GrainType("app-znode")]
internal sealed class AppZNodeGrain(AppZNodes znodes, WatcherStore watchers, ClientLimits? limits = null) : AppGrain(limits), IZNode
{
    private const int ParentsMax = 100;

    private string Path =>
        field ??=
            this.GetPrimaryKeyString() is var path && ZNodePath.Check(path) is { } problem
                ? throw AppZNodes.Invalid($"'{path}' is not a path like '/shop/color'. {problem}")
                : path;

    public Task<string> Create(
        byte[]? data,
        CreateMode mode,
        SessionTicket? session,
        TimeSpan timeToLive,
        IReadOnlyList<AclEntry>? acl,
        CancellationToken cancellationToken
    ) =>
        RunAsync(
            async () =>
            {
                // A sequential znode's name may be only its number, so its path may end with a slash.
                string path = this.GetPrimaryKeyString();
                var create = new CreateOperation(path, BytesOf(data), acl ?? AclEntry.Open, mode, (long)timeToLive.TotalMilliseconds);
                OperationCheck.Require(create, session);
                ZNodeCaller caller = await znodes.EnterAsync(session, cancellationToken);
                return AppZNodes.Require(await CreateWithParentsAsync(caller, create, cancellationToken)).Path!;
            },
            cancellationToken
        );

    public Task<ZNodeValue> Get(CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
            {
                ZNodeReply reply = AppZNodes.Require(await znodes.ReadAsync(new GetDataOperation(Path), cancellationToken));
                return new ZNodeValue(reply.Data?.ToArray(), reply.Stat.GetValueOrDefault());
            },
            cancellationToken
        );

    public Task<bool> Exists(CancellationToken cancellationToken) =>
        RunAsync(
            async () =>
                await znodes.ReadAsync(new ExistsOperation(Path), cancellationToken) is { Error: not ZNodeError.NoNode } reply
                && AppZNodes.Require(reply).IsOk,
            cancellationToken
        );

    public Task<IReadOnlyList<string>> GetChildren(CancellationToken cancellationToken) =>
        RunAsync<IReadOnlyList<string>>(
            async () =>
            {
                ZNodeReply reply = AppZNodes.Require(await znodes.ReadAsync(new GetChildrenOperation(Path), cancellationToken));
                return reply.Names!.Order(StringComparer.Ordinal).ToArray();
            },
            cancellationToken
        );

    public Task<int> Set(byte[]? data, int version, CancellationToken cancellationToken) =>
        RunAsync(
            async () => (await WriteAsync(new SetDataOperation(Path, BytesOf(data), version), cancellationToken)).Stat!.Value.Version,
            cancellationToken
        );

    public Task Delete(int version, CancellationToken cancellationToken) =>
        RunAsync(() => WriteAsync(new DeleteOperation(Path, version), cancellationToken), cancellationToken);

    public Task Watch(IZNodeWatcher watcher, bool isRecursive, CancellationToken cancellationToken) =>
        RunAsync(() => watchers.AddAsync(Path, watcher, isRecursive, cancellationToken), cancellationToken);

    public Task Unwatch(IZNodeWatcher watcher, CancellationToken cancellationToken) =>
        RunAsync(() => watchers.RemoveAsync(Path, watcher, cancellationToken), cancellationToken);

    protected override Exception Unavailable(string message) => new ZNodeException(ZNodeError.ConnectionLoss, message);

    // An embedded app shares its array with this silo, and may reuse it after a call that it has cancelled.
    private static ReadOnlyMemory<byte>? BytesOf(byte[]? data) => data is null ? default(ReadOnlyMemory<byte>?) : data.ToArray();

    private async Task<ZNodeReply> WriteAsync(WriteOperation write, CancellationToken cancelled) =>
        AppZNodes.Require(await znodes.WriteAsync(AppZNodes.Caller, write, cancelled));

    // One parent more at a time, because an existing ancestor may refuse even a creation that would change nothing. Each attempt is one
    // transaction, so a znode that is refused leaves no parents behind.
    private async Task<ZNodeReply> CreateWithParentsAsync(ZNodeCaller caller, CreateOperation create, CancellationToken cancelled)
    {
        CreateOperation[] creates = [create];
        ZNodeReply reply = await znodes.WriteAsync(caller, create, cancelled);
        while (reply.Error == ZNodeError.NoNode && creates.Length <= ParentsMax && creates[0].Path.LastIndexOf('/') is > 0 and var slash)
        {
            creates = [new(creates[0].Path[..slash], null, create.Acl, MayExist: true), .. creates];
            ZNodeReply all = await znodes.WriteAsync(caller, new MultiOperation(creates), cancelled);
            reply = all.IsOk ? all.Results![^1] : all.Results?.FirstOrDefault(each => !each.IsOk) ?? all;
        }
        return reply;
    }
}
