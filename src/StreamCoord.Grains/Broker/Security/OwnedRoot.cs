namespace StreamCoord.Grains.Security;

/// <summary>The root of a subtree that only the service can write, although any client can write to its parent. Immutable.</summary>
/// <param name="Path">The root's path.</param>
/// <param name="Below">The descendants created along with the root.</param>
/// <param name="IsSecret">Whether reads are also restricted to the service.</param>
internal sealed record OwnedRoot(string Path, IReadOnlyList<string> Below, bool IsSecret = false)
{
    /// <summary>
    /// The znode that proves that the service created the root. Only the service can write it, and it has the same creation zxid as the
    /// root. A root that a client deletes and recreates has a different zxid.
    /// </summary>
    public string Marker => $"/streamcoord/{Path[1..].Replace('/', '-')}";
}
