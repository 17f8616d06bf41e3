using StreamCoord.Events;

namespace StreamCoord.ZNodes;

/// <summary>The views of the znode tree that operators need and ZooKeeper's protocol lacks. Thread-safe.</summary>
internal interface ITreeInspector
{
    /// <summary>Returns whether the caller could find a path by listing its ancestors, as far as they exist.</summary>
    bool MaySee(ZNodeCaller caller, string path);

    /// <summary>Returns a znode's Stat, or null if it does not exist or the caller may not read it.</summary>
    ZNodeStat? FindStat(ZNodeCaller caller, string path);

    /// <summary>Returns what the caller could do with a znode after setting its ACL.</summary>
    ZNodePermissions FindPermissions(ZNodeCaller caller, string path, IReadOnlyList<AclEntry> acl);

    /// <summary>Returns paths below a znode that contain a text, ignoring case, and that the caller may see. Unordered.</summary>
    Task<IReadOnlyList<string>> SearchAsync(
        ZNodeCaller caller,
        string path,
        string text,
        int countMax,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the topmost znodes of applications that every client may change, and that the caller may see. Unordered.</summary>
    Task<IReadOnlyList<string>> ListOpenAsync(ZNodeCaller caller, int countMax, CancellationToken cancellationToken);

    /// <summary>Returns a znode of an application of which the log has a version that the caller may not read, or null.</summary>
    Task<string?> FindPrivateAsync(ZNodeCaller caller, CancellationToken cancellationToken);

    /// <summary>Lists the sessions of the cluster, regardless of ACLs.</summary>
    Task<IReadOnlyList<LiveSession>> ListSessionsAsync();

    /// <summary>Lists the watches of clients that a change of a znode would fire, on the silos that respond.</summary>
    Task<IReadOnlyList<ClientWatch>> ListWatchesAsync(string path);

    /// <summary>Returns the revisions that the caller may read, newest first, back to the one that was current at a time.</summary>
    Task<(IReadOnlyList<ZNodeRevision> Revisions, bool IsComplete)> ListRevisionsAsync(
        ZNodeCaller caller,
        string path,
        long sinceMs,
        CancellationToken cancellationToken
    );

    /// <summary>Returns the revision that a transaction wrote, or null if it is not retained or the caller may not read it.</summary>
    Task<ZNodeRevision?> FindRevisionAsync(ZNodeCaller caller, string path, Zxid zxid, CancellationToken cancellationToken);

    /// <summary>Returns a revision's data, or null if it has none.</summary>
    /// <exception cref="HistoryGoneException">It was compacted in the meantime.</exception>
    Task<byte[]?> ReadDataAsync(ZNodeRevision revision);

    /// <summary>Returns who wrote the revisions, as far as the audit is available and has them.</summary>
    Task<IReadOnlyDictionary<Zxid, Origin>> FindAuthorsAsync(IReadOnlyList<ZNodeRevision> revisions);
}

/// <summary>A session, with the address and broker of its latest connection if they are known.</summary>
internal sealed record LiveSession(
    SessionId Id,
    int TimeoutMs,
    IReadOnlyList<string> EphemeralPaths,
    string? Address,
    NodeId? Broker,
    bool IsService
);

/// <summary>A client's watch.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClientWatch")]
internal sealed record ClientWatch(
    [property: Id(0)] SessionId Session,
    [property: Id(1)] string Address,
    [property: Id(2)] WatchKinds Kind
);
