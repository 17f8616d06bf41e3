using StreamCoord.Client;
using StreamCoord.Grains.Brokers;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>
/// Stores each watch of an app as a znode, so that it outlives activations, silos and restarts. A watch begins at that znode's creation.
/// One per silo; thread-safe.
/// </summary>
internal sealed class WatcherStore(
    ServiceTree tree,
    ClusterVersion version,
    IClusterManifestProvider manifests,
    ZNodeOptions options,
    AppZNodes znodes
)
{
    /// <summary>One silo serves all of them, each with a connection and a queue.</summary>
    private const int WatchersMax = 50_000;

    private static readonly IReadOnlyList<AclEntry> Secret = [new(ZNodePermissions.None, "world", "anyone")];

    // An operator can remove a watch. With authorization, ServiceZNodes says who may.
    private static readonly IReadOnlyList<AclEntry> Prunable = [new(ZNodePermissions.Read | ZNodePermissions.Delete, "world", "anyone")];

    public static string PathOf(string name) => $"{BrokerPaths.Watchers}/{name}";

    public string AbsolutePathOf(string name) => Absolute(PathOf(name));

    /// <exception cref="ZNodeException">The watch is refused, or the outcome is unknown.</exception>
    public async Task<ZNodeReply> AddAsync(string path, IZNodeWatcher? watcher, bool isRecursive, CancellationToken cancelled)
    {
        StoredWatcher stored = Describe(path, watcher, isRecursive);
        // Events are filtered by the same permission, so the watcher would wait in silence.
        if (
            await znodes.ReadAsync(new GetChildrenOperation(path, ChildFilter.Ephemeral), cancelled) is
            { Error: not ZNodeError.NoNode } read
        )
        {
            AppZNodes.Require(read);
        }
        try
        {
            await version.RequireAsync(ClusterVersion.Newest, "A watch");
        }
        catch (OperationRefusedException refusal)
        {
            throw new ZNodeException(ZNodeError.Unimplemented, refusal.Message);
        }
        string own = PathOf(stored.ToName());
        if (await FindStatAsync(BrokerPaths.Watchers) is { ChildCount: >= WatchersMax } && await FindStatAsync(own) is null)
        {
            throw new ZNodeException(
                ZNodeError.QuotaExceeded,
                $"The cluster has {WatchersMax} watches of grains and observers. Unwatch some, or watch a subtree with one."
            );
        }
        MultiOperation create = new([
            new CreateOperation(Absolute(BrokerPaths.Watchers), null, Prunable, MayExist: true),
            new CreateOperation(Absolute(own), stored.Write(), Secret, MayExist: true),
        ]);
        return AppZNodes.Require(await znodes.WriteAsync(ZNodeCaller.Service, create, cancelled));
    }

    /// <inheritdoc cref="AddAsync"/>
    public Task<ZNodeReply[]> RemoveAsync(string path, IZNodeWatcher? watcher, CancellationToken cancelled) =>
        Task.WhenAll(((bool[])[false, true]).Select(isRecursive => RemoveAsync(Describe(path, watcher, isRecursive).ToName(), cancelled)));

    /// <inheritdoc cref="AddAsync"/>
    public async Task<ZNodeReply> RemoveAsync(string name, CancellationToken cancelled)
    {
        ZNodeReply reply = await znodes.WriteAsync(ZNodeCaller.Service, new DeleteOperation(AbsolutePathOf(name)), cancelled);
        return reply.Error == ZNodeError.NoNode ? reply : AppZNodes.Require(reply);
    }

    private string Absolute(string path) => options.ServiceRoot.ToAbsolute(path);

    private async Task<ZNodeStat?> FindStatAsync(string path) =>
        (await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path))).Stat;

    // A silo's calls pass every guard. An app that has logged in has no grains here, so it must not point a watch at one.
    private StoredWatcher Describe(string path, IZNodeWatcher? watcher, bool isRecursive)
    {
        GrainId id = watcher?.GetGrainId() ?? throw AppZNodes.Invalid("The watcher is null.");
        OutsideCaller? app = OutsideCall.Current?.Access.Caller;
        GrainType type = GenericGrainType.TryParse(id.Type, out GenericGrainType generic)
            ? generic.GetUnconstructedGrainType().GrainType
            : id.Type;
        return id.Type.IsClient() || (app is null && manifests.Current.AllGrainManifests.Any(silo => silo.Grains.ContainsKey(type)))
            ? new(path, id.ToString(), isRecursive, app?.ToString())
            : throw AppZNodes.Invalid(
                $"The grain {id} belongs to another Orleans cluster, which StreamCoord cannot call. Use AddZNodeStreams there."
            );
    }
}
