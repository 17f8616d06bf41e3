using StreamCoord.Coordination.Acls;

namespace StreamCoord.Cli.ZNodes;

/// <summary>A znode to import. Immutable.</summary>
/// <param name="Path">The path relative to the import root; empty for the root.</param>
/// <param name="Data">Its data, which may be null.</param>
/// <param name="Acl">The ACL as scheme:id:permissions entries; empty for an open ACL.</param>
/// <param name="Children">The names of its children.</param>
/// <param name="ChildrenCreated">The number of children ever created in the source; null if unknown.</param>
internal sealed record SourceZNode(
    string Path,
    byte[]? Data,
    IReadOnlyList<string> Acl,
    IReadOnlyList<string> Children,
    int? ChildrenCreated
)
{
    /// <summary>The entry that grants all permissions to everyone.</summary>
    public const string OpenAcl = "world:anyone:cdrwa";

    private const string OwnerPrefix = $"sasl:{SubtreeOwners.Prefix}";

    /// <summary>Whether the ACL grants all permissions to everyone.</summary>
    public bool IsOpen => Acl is [] or [OpenAcl];

    /// <summary>The users that its ACL names as its owners.</summary>
    public IEnumerable<string> Owners =>
        Acl.Where(entry => entry.StartsWith(OwnerPrefix, StringComparison.Ordinal))
            .Select(entry => entry[OwnerPrefix.Length..Math.Max(OwnerPrefix.Length, entry.LastIndexOf(':'))]);
}
