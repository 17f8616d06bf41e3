using StreamCoord.Client;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains;

/// <summary>A small, versioned value in a tree of such values. Key: its path, such as <c>/shop/color</c>.</summary>
/// <remarks>
/// A completed change is durable, and every read that starts afterwards sees it, on any silo. A refused call throws
/// <see cref="ZNodeException"/>. After <see cref="ZNodeError.ConnectionLoss"/>, a change may or may not have been made.
/// </remarks>
[Alias("StreamCoord.IZNode")]
public interface IZNode : IGrainWithStringKey
{
    /// <summary>Creates the znode, and its missing parents without data. Returns its path.</summary>
    /// <param name="data">The data; null is not the same as empty.</param>
    /// <param name="mode">The kind of znode. A sequential mode appends ten digits to the path.</param>
    /// <param name="session">For the ephemeral modes: the session with which the znode ends.</param>
    /// <param name="timeToLive">For the two TTL modes: how long the znode lasts without a change.</param>
    /// <param name="acl">Who may use it and the parents that are created for it; null allows everyone.</param>
    /// <param name="cancellationToken">Cancels the wait. The znode may still be created.</param>
    /// <exception cref="ZNodeException">An error such as <see cref="ZNodeError.NodeExists"/>.</exception>
    [Alias("Create"), SentOnce]
    Task<string> Create(
        byte[]? data = null,
        CreateMode mode = CreateMode.Persistent,
        SessionTicket? session = null,
        TimeSpan timeToLive = default,
        IReadOnlyList<AclEntry>? acl = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Returns the data and its version.</summary>
    /// <exception cref="ZNodeException">An error such as <see cref="ZNodeError.NoNode"/>.</exception>
    [Alias("Get")]
    Task<ZNodeValue> Get(CancellationToken cancellationToken = default);

    /// <summary>Returns true if the znode exists.</summary>
    [Alias("Exists")]
    Task<bool> Exists(CancellationToken cancellationToken = default);

    /// <summary>Returns the names of its children, in ordinal order.</summary>
    [Alias("GetChildren")]
    Task<IReadOnlyList<string>> GetChildren(CancellationToken cancellationToken = default);

    /// <summary>Replaces the data of an existing znode, and returns the new version.</summary>
    /// <param name="data">The data; null is not the same as empty.</param>
    /// <param name="version">The version that it must have now. By default, any will do.</param>
    /// <param name="cancellationToken">Cancels the wait. The data may still be set.</param>
    /// <exception cref="ZNodeException">An error such as <see cref="ZNodeError.BadVersion"/>.</exception>
    [Alias("Set"), SentOnce]
    Task<int> Set(byte[]? data, int version = WriteOperation.AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>Deletes a znode that has no children.</summary>
    /// <param name="version">The version that it must have now. By default, any will do.</param>
    /// <param name="cancellationToken">Cancels the wait. The znode may still be deleted.</param>
    [Alias("Delete"), SentOnce]
    Task Delete(int version = WriteOperation.AnyVersion, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reports every later change to a watcher, until <see cref="Unwatch"/>. The znode need not exist. The watch is durable, and repeating
    /// the call changes nothing.
    /// </summary>
    /// <param name="watcher">The result of <c>CreateObjectReference</c>, or of a grain's <c>AsReference</c>.</param>
    /// <param name="isRecursive">True to report the changes of all descendants, instead of only that the children have changed.</param>
    /// <param name="cancellationToken">Cancels the wait. The watch may still be stored.</param>
    [Alias("Watch"), SentOnce]
    Task Watch(IZNodeWatcher watcher, bool isRecursive = false, CancellationToken cancellationToken = default);

    /// <summary>Ends a watcher's watch of this znode, if it has one. Events that are on their way may still arrive.</summary>
    [Alias("Unwatch"), SentOnce]
    Task Unwatch(IZNodeWatcher watcher, CancellationToken cancellationToken = default);
}
