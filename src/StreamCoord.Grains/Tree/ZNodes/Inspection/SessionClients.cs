using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>
/// Remembers the address of each session that has connected to this silo, and collects those of other silos. Thread-safe.
/// </summary>
internal sealed class SessionClients(TreeFeed feed, IClusterNodes nodes, IGrainFactory grains, IEventLog events, TimeProvider time)
{
    private const int PrunedCountMin = 256;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    // Includes ended sessions until it has doubled in size. Also the lock for _prunedCount, taken before the tree's.
    private readonly Dictionary<SessionId, SessionClient> _local = [];
    private int _prunedCount = PrunedCountMin;

    public void Note(SessionId session, Origin? origin)
    {
        if (session == SessionId.None || origin is null)
        {
            return;
        }

        lock (_local)
        {
            if (_local.Count >= 2 * _prunedCount)
            {
                Prune();
            }

            _local[session] = new SessionClient(session, origin.Address, nodes.Self, time.GetUtcNow().ToUnixTimeMilliseconds());
        }
    }

    public SessionClient[] ListLocal()
    {
        lock (_local)
        {
            return [.. _local.Values];
        }
    }

    public async Task<Dictionary<SessionId, SessionClient>> ListAsync() =>
        (await CollectAsync(silo => silo.ListClients()))
            .OrderByDescending(client => client.ConnectedMs)
            .DistinctBy(client => client.Session)
            .ToDictionary(client => client.Session);

    public Task<IReadOnlyList<ClientWatch>> ListWatchesAsync(string path) => CollectAsync(silo => silo.ListWatches(path));

    /// <summary>Records why sessions ended, if the commit succeeds. Call it while the tree still has them.</summary>
    public async Task RecordExpiryAsync(IReadOnlyList<SessionId> sessions, Func<Task<bool>> commit)
    {
        (SessionId, int, int)[] expired;
        lock (feed.Tree.Gate)
        {
            expired =
            [
                .. sessions.Select(session =>
                    (session, feed.Tree.Sessions.GetValueOrDefault(session), feed.Tree.EphemeralPathsOf(session).Count())
                ),
            ];
        }

        if (!await commit())
        {
            return;
        }

        Dictionary<SessionId, SessionClient> clients = await ListAsync();
        foreach ((SessionId session, int timeoutMs, int ephemerals) in expired)
        {
            string client = clients.TryGetValue(session, out SessionClient? known) ? $"the client at {known.Address}" : "its client";
            events.Decided(
                SubjectKinds.Session,
                session.ToString(),
                $"The session expired with {ephemerals} ephemeral znode(s), because {client} sent no heartbeat for {timeoutMs} ms."
            );
        }
    }

    private void Prune()
    {
        lock (feed.Tree.Gate)
        {
            foreach (SessionId ended in _local.Keys.Where(session => !feed.Tree.Sessions.ContainsKey(session)))
            {
                _local.Remove(ended);
            }
        }

        _prunedCount = Math.Max(PrunedCountMin, _local.Count);
    }

    // Leaves out silos that are unreachable.
    private async Task<IReadOnlyList<T>> CollectAsync<T>(Func<ITreeClientsGrain, Task<T[]>> list)
    {
        Task<T[]>[] calls = [.. nodes.Running.Select(node => list(grains.GetGrain<ITreeClientsGrain>(NodeKey.Of(node, ""))))];
        Task all = Task.WhenAll(calls).WaitAsync(Timeout, time);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. (await Task.WhenAll(calls.Where(call => call.IsCompletedSuccessfully))).SelectMany(items => items)];
    }
}
