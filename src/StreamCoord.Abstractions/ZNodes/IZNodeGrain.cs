namespace StreamCoord.ZNodes;

/// <summary>
/// One silo's view of a znode: its data, Stat, children and local watches. Key: the path. Each silo activates its own while the znode is
/// read or watched. It bypasses the grain directory, so reads stay local.
/// </summary>
/// <remarks>Calls can interleave. The grain has no durable state; it follows the committed log.</remarks>
[Alias("StreamCoord.IZNodeGrain")]
internal interface IZNodeGrain : IGrainWithStringKey
{
    /// <summary>
    /// Reads the znode once the silo has applied <paramref name="minZxid"/>. Pass the newest zxid seen to get monotonic reads across silos.
    /// </summary>
    /// <param name="caller">The caller's identity.</param>
    /// <param name="operation">Exists, get data, get children, get ACL or count descendants of the path that is the grain's key.</param>
    /// <param name="minZxid">The oldest acceptable state.</param>
    [Alias("Read")]
    Task<ZNodeReply> Read([Immutable] ZNodeCaller caller, [Immutable] ReadOperation operation, Zxid minZxid);

    /// <summary>Loads the znode's data and caches it for a while. For silos only, like Pin and Unpin.</summary>
    [Alias("Activate")]
    Task Activate();

    /// <summary>Keeps the activation alive, before a watch is set.</summary>
    [Alias("Pin")]
    Task Pin();

    /// <summary>Allows idle deactivation, after the last watch is removed.</summary>
    [Alias("Unpin")]
    Task Unpin();
}
