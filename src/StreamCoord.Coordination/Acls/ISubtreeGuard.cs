using StreamCoord.ZNodes;

namespace StreamCoord.Coordination.Acls;

/// <summary>Knows the users of <see cref="SubtreeOwners"/> and their grants. Called under the tree's lock, so it never blocks.</summary>
public interface ISubtreeGuard
{
    /// <summary>Returns the user or team that owns a top-level znode that the caller creates, or null if it gets no owner.</summary>
    string? FindCreator(ZNodeCaller caller, string path);

    /// <summary>Returns why a caller may not create a top-level znode that is reserved for others, or null.</summary>
    (ZNodeError Error, string Message)? RefuseCreation(ZNodeCaller caller, string path);

    /// <summary>Whether a client is the owner, or has a grant of one of the permissions for the subtree of a top-level znode.</summary>
    bool Admits(IReadOnlyList<AuthIdentity> identities, ReadOnlySpan<char> owner, ReadOnlySpan<char> subtree, ZNodePermissions wanted);

    /// <summary>Returns the error for a client that was not admitted, and logs it: ZooKeeper's protocol has no messages.</summary>
    (ZNodeError Error, string Message) Refuse(
        IReadOnlyList<AuthIdentity> identities,
        string owner,
        string subtree,
        ZNodePermissions wanted
    );
}
