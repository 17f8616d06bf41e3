using StreamCoord.Coordination.Acls;
using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Tree;

/// <summary>
/// Authorizes znode changes, in addition to the ACL check. Called under the tree's lock for every znode that a write changes, so it must
/// not block and must be cheap for most paths.
/// </summary>
public interface IChangeGuard
{
    /// <summary>Null unless subtrees belong to their creators.</summary>
    ISubtreeGuard? Subtrees { get; }

    /// <summary>Returns null if the change is allowed, otherwise the error.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="change">The ZooKeeper permission for the change: Create, Write, Delete or Admin.</param>
    /// <param name="path">The znode that would change, with its sequence number.</param>
    (ZNodeError Error, string Message)? Check(ZNodeCaller caller, ZNodePermissions change, string path);

    /// <summary>Whether a caller must learn nothing of a path, whatever its ACL, and not even whether it exists.</summary>
    /// <param name="caller">The caller.</param>
    /// <param name="path">The path.</param>
    /// <param name="isAsked">Whether the caller has asked to read this very path.</param>
    bool Hides(ZNodeCaller caller, ReadOnlySpan<char> path, bool isAsked = false);
}
