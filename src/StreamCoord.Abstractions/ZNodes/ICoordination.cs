namespace StreamCoord.ZNodes;

/// <summary>
/// The gateways' interface to the znode tree. Batches concurrent writes to the sequencer and serves reads from the local replica. One per
/// silo; thread-safe.
/// </summary>
/// <remarks>
/// A successful write is durable and visible to all later reads on this silo. After <see cref="ZNodeError.ConnectionLoss"/>, the write may
/// or may not have been applied.
/// </remarks>
internal interface ICoordination
{
    /// <summary>The newest transaction visible to reads on this silo. Never decreases within a process.</summary>
    Zxid AppliedZxid { get; }

    /// <summary>False while this silo has no recent confirmation from the tree's leader. It must then accept no connections.</summary>
    bool IsServing => true;

    /// <summary>Completes when the local replica is loaded and the sequencer has started its term.</summary>
    Task ReadyAsync(CancellationToken cancellationToken);

    /// <summary>Executes one operation, unordered relative to the caller's others.</summary>
    Task<ZNodeReply> RequestAsync(ZNodeCaller caller, ZNodeOperation operation);

    /// <summary>Completes when this silo has applied a transaction.</summary>
    Task WaitAppliedAsync(Zxid zxid, CancellationToken cancellationToken);

    /// <summary>
    /// A read barrier (ZooKeeper's sync). Completes when this silo has applied every transaction committed before the call.
    /// </summary>
    Task<Zxid> SyncAsync();

    /// <summary>Opens a connection, which orders one client's requests, replies and events. It paces an <see cref="IPacedSink"/>.</summary>
    ICoordinationConnection Connect(ZNodeCaller caller, IConnectionSink sink);

    /// <summary>
    /// Validates a session and records a heartbeat. Returns <see cref="ZNodeError.SessionExpired"/> if it has ended, or
    /// <see cref="ZNodeError.AuthFailed"/> for a wrong password.
    /// </summary>
    /// <param name="session">The session.</param>
    /// <param name="password">The session password.</param>
    /// <param name="timeoutMs">
    /// The new timeout, clamped to the configured range. If set, the session moves to the calling connection and writes from older
    /// connections are rejected. This silo has then applied those that took effect. If null, the session does not move.
    /// </param>
    Task<ZNodeReply> ResumeSessionAsync(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs);

    /// <summary>Gets tree statistics. Scans all watches; do not call it on the request path.</summary>
    Task<TreeDescription> DescribeAsync();

    /// <summary>Lists the live sessions, unordered. Scans all sessions; do not call it on the request path.</summary>
    Task<IReadOnlyList<SessionDescription>> ListSessionsAsync();

    /// <summary>
    /// Lists this silo's data watches, one per connection and path, unordered. Scans all watches; do not call it on the request path.
    /// </summary>
    IReadOnlyList<DataWatch> ListDataWatches();

    /// <summary>Whether a session is alive according to the local replica. Cheap.</summary>
    bool IsAlive(SessionId session);

    /// <summary>Records a session heartbeat, which is forwarded shortly in a batch. Cheap.</summary>
    void Touch(SessionId session);

    /// <summary>Converts credentials to authenticated identities (ZooKeeper's auth packet). Local and cheap.</summary>
    /// <param name="scheme">Such as <c>digest</c>.</param>
    /// <param name="credentials">The credentials in the scheme's format; <c>user:password</c> for digest.</param>
    /// <param name="identities">The identities to add to the caller; empty on failure.</param>
    /// <returns><see cref="ZNodeError.Ok"/>, or <see cref="ZNodeError.AuthFailed"/> for an unknown scheme or wrong credentials.</returns>
    ZNodeError Authenticate(string scheme, ReadOnlyMemory<byte> credentials, out IReadOnlyList<AuthIdentity> identities);

    /// <summary>Returns an error message, or null if the znode path is valid.</summary>
    string? CheckPath(string path);

    /// <summary>
    /// Reads from the log the watch events that a disconnected client missed, up to the applied zxid. Events are ordered by zxid, and
    /// within a transaction as on a live connection.
    /// </summary>
    /// <param name="caller">The watcher. Events that it may not read are omitted.</param>
    /// <param name="path">The watched znode.</param>
    /// <param name="kinds">
    /// <see cref="WatchKinds.Data"/>: the znode's creation, deletion and data changes. <see cref="WatchKinds.Children"/>: its creation,
    /// deletion and child changes. <see cref="WatchKinds.PersistentRecursive"/>: like Data, including descendants.
    /// </param>
    /// <param name="after">The last transaction that the client has seen.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="HistoryGoneException">The log no longer contains that transaction.</exception>
    IAsyncEnumerable<WatchEvent> ReadHistoryAsync(
        ZNodeCaller caller,
        string path,
        WatchKinds kinds,
        Zxid after,
        CancellationToken cancellationToken
    );
}

/// <summary>The requested history is no longer retained.</summary>
internal sealed class HistoryGoneException(string message) : Exception(message);
