namespace StreamCoord.ZNodes;

/// <summary>ZooKeeper's ACL permission bits.</summary>
[Flags]
public enum ZNodePermissions
{
    /// <summary>No permissions.</summary>
    None = 0,

    /// <summary>Read the data and the children.</summary>
    Read = 1,

    /// <summary>Set the data.</summary>
    Write = 2,

    /// <summary>Create children.</summary>
    Create = 4,

    /// <summary>Delete children.</summary>
    Delete = 8,

    /// <summary>Set the access control list.</summary>
    Admin = 16,

    /// <summary>All permissions.</summary>
    All = 31,
}

/// <summary>One entry of an access control list.</summary>
/// <param name="Permissions">The permissions granted.</param>
/// <param name="Scheme"><c>world</c>, <c>auth</c>, <c>digest</c>, <c>ip</c>, <c>x509</c> or <c>sasl</c>.</param>
/// <param name="Id">The identity, in the scheme's format.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.AclEntry")]
public sealed record AclEntry([property: Id(0)] ZNodePermissions Permissions, [property: Id(1)] string Scheme, [property: Id(2)] string Id)
{
    /// <summary>Full access for all clients: ZooKeeper's OPEN_ACL_UNSAFE.</summary>
    public static IReadOnlyList<AclEntry> Open { get; } = [new(ZNodePermissions.All, "world", "anyone")];

    /// <summary>Read access for all clients: ZooKeeper's READ_ACL_UNSAFE.</summary>
    public static IReadOnlyList<AclEntry> ReadOnly { get; } = [new(ZNodePermissions.Read, "world", "anyone")];

    /// <summary>Add it to an ACL so that a top-level znode of a secured cluster gets no owner. It is not stored.</summary>
    public static AclEntry NoOwner { get; } = new(ZNodePermissions.None, "sasl", "Owner:*");
}
