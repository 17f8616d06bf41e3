namespace StreamCoord.ZNodes;

/// <summary>What a transaction did to a znode.</summary>
public enum RevisionKind
{
    /// <summary>It created the znode.</summary>
    Created,

    /// <summary>It set the data.</summary>
    DataChanged,

    /// <summary>It set the ACL.</summary>
    AclChanged,

    /// <summary>It deleted the znode.</summary>
    Deleted,
}

/// <summary>A znode after one change, as the log stores it.</summary>
public sealed record ZNodeRevision(RevisionKind Kind, Zxid Zxid, long TimestampMs)
{
    /// <summary>The data version.</summary>
    public int Version { get; init; }

    /// <summary>The offset of the record that has the data.</summary>
    public Offset DataOffset { get; init; } = Offset.None;

    /// <summary>Whether a session owned the znode.</summary>
    public bool IsEphemeral { get; init; }

    /// <summary>Whether it was a container.</summary>
    public bool IsContainer { get; init; }

    /// <summary>Its time to live, if it had one.</summary>
    public long? TtlMs { get; init; }

    /// <summary>The ACL at that time. Null for a deletion.</summary>
    public IReadOnlyList<AclEntry>? Acl { get; init; }

    /// <summary>The ACL that the same znode has now, or had when it was deleted.</summary>
    public IReadOnlyList<AclEntry>? LastAcl { get; init; }
}
