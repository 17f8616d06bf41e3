namespace StreamCoord.ZNodes;

/// <summary>
/// The equivalent of a ZooKeeper connection for Orleans clients. Key: a GUID chosen by the client. Orders requests and events like
/// <see cref="ICoordinationConnection"/>. The connection and its watches end when the observer fails or the client disconnects.
/// </summary>
[Alias("StreamCoord.IZNodeClientGrain")]
internal interface IZNodeClientGrain : IGrainWithGuidKey
{
    /// <summary>
    /// Opens the connection and sends its events to the observer. The client must hold a reference to the observer, or it is garbage
    /// collected.
    /// </summary>
    [Alias("Connect")]
    Task Connect(ZNodeCaller caller, IZNodeObserver observer);

    /// <summary>Opens the connection with an observer shared by all connections of a process.</summary>
    [Alias("Join")]
    Task Join(ZNodeCaller caller, IConnectionsObserver observer);

    /// <summary>Executes an operation and optionally sets a one-shot watch.</summary>
    [Alias("Request")]
    Task<ZNodeReply> Request([Immutable] ZNodeOperation operation, bool watch);

    /// <summary>Sets a persistent watch.</summary>
    [Alias("AddWatch")]
    Task<ZNodeReply> AddWatch(string path, WatchKinds kind);

    /// <summary>Removes watches.</summary>
    [Alias("RemoveWatches")]
    Task<ZNodeReply> RemoveWatches(string path, WatchKinds kinds);

    /// <summary>Restores the watches of an earlier connection. Missed events are delivered first.</summary>
    [Alias("Replay")]
    Task<ZNodeReply> Replay(WatchReplay watches);

    /// <summary>A read barrier.</summary>
    [Alias("Sync")]
    Task<ZNodeReply> Sync();

    /// <summary>
    /// Adds an identity for subsequent requests (ZooKeeper's auth packet). Returns <see cref="ZNodeError.AuthFailed"/> for wrong
    /// credentials.
    /// </summary>
    [Alias("Authenticate")]
    Task<ZNodeReply> Authenticate(string scheme, ReadOnlyMemory<byte> credentials);

    /// <summary>Opens a session owned by this connection. It stays alive while it receives heartbeats.</summary>
    /// <param name="timeoutMs">The requested timeout, clamped to the configured range (2 to 20 ticks by default).</param>
    [Alias("OpenSession")]
    Task<ZNodeReply> OpenSession(int timeoutMs);

    /// <summary>
    /// Takes over a session and fences the earlier connection's writes; see <see cref="ICoordination.ResumeSessionAsync"/>. Waits until
    /// this silo has applied the client's last seen zxid.
    /// </summary>
    [Alias("ResumeSession")]
    Task<ZNodeReply> ResumeSession(SessionId session, ReadOnlyMemory<byte> password, int timeoutMs, Zxid seen);

    /// <summary>
    /// A session heartbeat and read barrier. Success means that the session was alive and all events up to the reply's zxid were delivered.
    /// </summary>
    [Alias("Ping")]
    Task<ZNodeReply> Ping();

    /// <summary>
    /// Reads missed watch events from the log; see <see cref="ICoordination.ReadHistoryAsync"/>. Returns null if not connected, because the
    /// client's permissions are then unknown.
    /// </summary>
    /// <param name="path">The watched znode.</param>
    /// <param name="kinds">Data, children or persistent recursive.</param>
    /// <param name="after">The last transaction whose events were all delivered.</param>
    /// <param name="skipCount">The number of later events already delivered.</param>
    [Alias("ReadHistory")]
    Task<WatchHistory?> ReadHistory(string path, WatchKinds kinds, Zxid after, int skipCount);

    /// <summary>Closes the connection and removes its watches. The session stays open.</summary>
    [Alias("Disconnect")]
    Task Disconnect();
}

/// <summary>A page of missed watch events.</summary>
/// <param name="Events">The events, in order.</param>
/// <param name="IsComplete">True when there are no more for now.</param>
/// <param name="Gone">An error message if the history is no longer retained; otherwise null.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.WatchHistory")]
internal sealed record WatchHistory(
    [property: Id(0)] IReadOnlyList<WatchEvent> Events,
    [property: Id(1)] bool IsComplete,
    [property: Id(2)] string? Gone
);

/// <summary>Receives watch events. Implemented by the client.</summary>
[Alias("StreamCoord.IZNodeObserver")]
internal interface IZNodeObserver : IGrainObserver
{
    /// <summary>Delivers events in order. The next call waits until this completes. A failure closes the connection.</summary>
    [Alias("OnEvents")]
    Task OnEvents(IReadOnlyList<WatchEvent> events);
}
