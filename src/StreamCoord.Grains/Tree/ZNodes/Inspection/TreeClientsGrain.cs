using StreamCoord.Coordination;
using StreamCoord.Grains.Cluster;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Serves this silo's clients and watches from memory. Stateless.</summary>
[NodePlacement, GrainType("tree-clients")]
internal sealed class TreeClientsGrain(SessionClients clients, TreeFeed feed) : Grain, ITreeClientsGrain
{
    public Task<SessionClient[]> ListClients() => Task.FromResult(clients.ListLocal());

    public Task<ClientWatch[]> ListWatches(string path)
    {
        lock (feed.Tree.Gate)
        {
            List<ClientWatch> watches = [.. Enum.GetValues<WatchKinds>().SelectMany(kind => Find(path, kind))];
            for (string ancestor = path; ancestor != ZNodePath.Root; )
            {
                ancestor = ZNodePath.ParentOf(ancestor.AsSpan()).ToString();
                watches.AddRange(Find(ancestor, WatchKinds.PersistentRecursive));
            }

            return Task.FromResult(watches.ToArray());
        }
    }

    private IEnumerable<ClientWatch> Find(string path, WatchKinds kind) =>
        feed
            .Tree.WatchersOf(path, kind)
            .OfType<CoordinationConnection>()
            .Select(connection => connection.Caller)
            .Where(caller => caller.Origin is not null)
            .Select(caller => new ClientWatch(caller.Session, caller.Origin!.Address, kind));
}
