using StreamCoord.Coordination.Acls;
using StreamCoord.Coordination.Tree;
using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes.Inspection;

/// <summary>Inspects this silo's replica of the tree. Thread-safe.</summary>
internal sealed class TreeInspector(
    TreeFeed feed,
    TreeLog log,
    TreeLease lease,
    RevisionReader reader,
    SessionClients clients,
    EventLog events,
    ZNodeOptions options,
    TimeProvider time
) : ITreeInspector
{
    // Smaller lists are cheap enough to build for each request.
    private const int SharedEntriesMin = 1_000;

    // The sequencer dates a revision, and the client's silo dates its event.
    private const int ClockSkewMs = 60_000;
    private static readonly TimeSpan SharedLifetime = TimeSpan.FromSeconds(1);

    // Weak, so that it takes no memory when no page is open.
    private readonly WeakReference<Snapshot?> _shared = new(null);

    public bool MaySee(ZNodeCaller caller, string path)
    {
        lock (feed.Tree.Gate)
        {
            return PathSearch.MaySee(feed.Tree, caller, path);
        }
    }

    public ZNodePermissions FindPermissions(ZNodeCaller caller, string path, IReadOnlyList<AclEntry> acl)
    {
        lock (feed.Tree.Gate)
        {
            return SubtreeOwners.FindPermissions(feed.Tree, acl, caller.Identities, path);
        }
    }

    public ZNodeStat? FindStat(ZNodeCaller caller, string path)
    {
        lock (feed.Tree.Gate)
        {
            return ReadRules.TryRead(feed.Tree, caller, new ExistsOperation(path), out _)!.Stat;
        }
    }

    public async Task<IReadOnlyList<string>> SearchAsync(
        ZNodeCaller caller,
        string path,
        string text,
        int countMax,
        CancellationToken cancellationToken
    )
    {
        await feed.Loaded.WaitAsync(cancellationToken);
        var search = new PathSearch(feed.Tree, caller, path, text, countMax);
        await RunAsync(search.Step, cancellationToken);
        return search.Found;
    }

    public async Task<IReadOnlyList<string>> ListOpenAsync(ZNodeCaller caller, int countMax, CancellationToken cancellationToken)
    {
        await feed.Loaded.WaitAsync(cancellationToken);
        var search = new OpenSubtreeSearch(feed.Tree, caller, IsOfService, countMax);
        await RunAsync(search.Step, cancellationToken);
        return search.Found;
    }

    public async Task<string?> FindPrivateAsync(ZNodeCaller caller, CancellationToken cancellationToken)
    {
        await feed.Loaded.WaitAsync(cancellationToken);
        return await new PrivateZNodeSearch(log, caller, IsOfService).RunAsync(feed.Tree.NextOffset, cancellationToken);
    }

    public async Task<IReadOnlyList<LiveSession>> ListSessionsAsync()
    {
        // The list names the holders of locks.
        await lease.RequireAsync();
        if (_shared.TryGetTarget(out Snapshot? shared) && time.GetElapsedTime(shared.TakenAt) < SharedLifetime)
        {
            lock (feed.Tree.Gate)
            {
                return [.. shared.Sessions.Where(session => feed.Tree.Sessions.ContainsKey(session.Id))];
            }
        }

        await feed.Loaded;
        Dictionary<SessionId, SessionClient> known = await clients.ListAsync();
        (SessionId Id, int TimeoutMs, string[] Paths)[] live;
        lock (feed.Tree.Gate)
        {
            live =
            [
                .. feed.Tree.Sessions.Select(session => (session.Key, session.Value, feed.Tree.EphemeralPathsOf(session.Key).ToArray())),
            ];
        }

        LiveSession[] sessions =
        [
            .. live.Select(session => Describe(session.Id, session.TimeoutMs, session.Paths, known.GetValueOrDefault(session.Id))),
        ];
        _shared.SetTarget(
            live.Sum(session => 1 + session.Paths.Length) < SharedEntriesMin ? null : new Snapshot(sessions, time.GetTimestamp())
        );
        return sessions;
    }

    public Task<IReadOnlyList<ClientWatch>> ListWatchesAsync(string path) => clients.ListWatchesAsync(path);

    public Task<(IReadOnlyList<ZNodeRevision> Revisions, bool IsComplete)> ListRevisionsAsync(
        ZNodeCaller caller,
        string path,
        long sinceMs,
        CancellationToken cancellationToken
    ) => Task.Run(() => reader.ListAsync(caller, path, sinceMs, cancellationToken), cancellationToken);

    public Task<ZNodeRevision?> FindRevisionAsync(ZNodeCaller caller, string path, Zxid zxid, CancellationToken cancellationToken) =>
        Task.Run(() => reader.FindAsync(caller, path, zxid, cancellationToken), cancellationToken);

    public Task<byte[]?> ReadDataAsync(ZNodeRevision revision) => reader.ReadDataAsync(revision.DataOffset);

    public async Task<IReadOnlyDictionary<Zxid, Origin>> FindAuthorsAsync(IReadOnlyList<ZNodeRevision> revisions) =>
        revisions.Count == 0
            ? new Dictionary<Zxid, Origin>()
            : await events.FindAuthorsAsync(
                [.. revisions.Select(revision => revision.Zxid)],
                Math.Max(0, revisions.Min(revision => revision.TimestampMs) - ClockSkewMs)
            );

    private bool IsOfService(string path) => ServiceZNodes.Find(ServiceZNodes.ToTablePath(path, options.ServiceRoot)) is not null;

    private async Task RunAsync(Func<bool> step, CancellationToken cancellationToken)
    {
        for (bool hasMore = true; hasMore; )
        {
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
            lock (feed.Tree.Gate)
            {
                hasMore = step();
            }
        }
    }

    private LiveSession Describe(SessionId id, int timeoutMs, string[] paths, SessionClient? client)
    {
        if (client is not null)
        {
            return new LiveSession(id, timeoutMs, paths, client.Address, client.Broker, IsService: false);
        }

        string brokers = options.ServiceRoot.ToAbsolute("/brokers/ids/");
        NodeId? broker =
            Array.Find(paths, path => path.StartsWith(brokers, StringComparison.Ordinal)) is { } own
            && int.TryParse(own.AsSpan(brokers.Length), out int node)
                ? new NodeId(node)
                : null;
        return new LiveSession(id, timeoutMs, paths, null, broker, IsService: broker is not null);
    }

    private sealed record Snapshot(LiveSession[] Sessions, long TakenAt);
}
