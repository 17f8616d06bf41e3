namespace StreamCoord.ZNodes;

/// <summary>
/// One client's ordered connection. Requests run in submission order. A reply with zxid z reaches the sink only after this silo has applied
/// z and delivered the connection's events up to z. This is ZooKeeper's guarantee that a watch event precedes the new data.
/// </summary>
/// <remarks>
/// Disposing the connection removes its watches. <see cref="Request"/> and <see cref="Replay"/> must not be called concurrently. The sink
/// is called by one thread at a time, in order.
/// </remarks>
internal interface ICoordinationConnection : IAsyncDisposable
{
    /// <summary>The session and authenticated identities used for subsequent requests.</summary>
    ZNodeCaller Caller { get; set; }

    /// <summary>Queues an operation. The sink receives the reply with the tag.</summary>
    /// <param name="tag">An opaque value returned with the reply.</param>
    /// <param name="operation">The operation.</param>
    /// <param name="watch">Whether to set a one-shot watch (exists, get data and get children only).</param>
    void Request(long tag, ZNodeOperation operation, bool watch = false);

    /// <summary>Queues a read barrier.</summary>
    void Sync(long tag);

    /// <summary>Queues a no-op (ZooKeeper's ping). Its reply is delivered in order, with the zxid applied at that time.</summary>
    void Pass(long tag);

    /// <summary>
    /// Sets a persistent watch (<see cref="WatchKinds.Persistent"/> or <see cref="WatchKinds.PersistentRecursive"/>), whether the znode
    /// exists or not.
    /// </summary>
    void AddWatch(long tag, string path, WatchKinds kind);

    /// <summary>
    /// Keeps the sink's calls back while the caller submits requests. If it returns true, the caller must call <see cref="Release"/> before
    /// it waits for anything.
    /// </summary>
    bool TryHold();

    /// <summary>Calls the sink on this thread with whatever is ready.</summary>
    void Release();

    /// <summary>
    /// Removes watches of this connection from a path; <see cref="ZNodeError.NoWatcher"/> when it has none of these kinds there.
    /// </summary>
    void RemoveWatches(long tag, string path, WatchKinds kinds);

    /// <summary>
    /// Checks that this connection has a watch of these kinds on a path; replies <see cref="ZNodeError.NoWatcher"/> if not.
    /// </summary>
    void CheckWatches(long tag, string path, WatchKinds kinds);

    /// <summary>Restores the watches of an earlier connection. Missed events are delivered before the reply.</summary>
    void Replay(long tag, WatchReplay watches);
}

/// <summary>Receives a connection's output. Called by one thread at a time, in the order that the client must see.</summary>
public interface IConnectionSink
{
    /// <summary>Delivers an event. <paramref name="replayed"/> is true if it occurred while the client was disconnected.</summary>
    void Event(WatchEvent watchEvent, bool replayed);

    /// <summary>Delivers the reply to a tagged request.</summary>
    void Reply(long tag, ZNodeReply reply);

    /// <summary>Signals that no more output is pending, so buffered output should be sent.</summary>
    void Flush();

    /// <summary>
    /// Signals that the connection failed because a request's outcome is unknown. No calls follow; the client must reconnect.
    /// </summary>
    void Broken(string reason);
}
