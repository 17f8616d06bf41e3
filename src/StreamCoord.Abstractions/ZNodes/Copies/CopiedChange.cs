namespace StreamCoord.ZNodes.Copies;

/// <summary>A change that another tree has made. It is written with that tree's versions, zxids and times.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopiedChange")]
public abstract record CopiedChange
{
    /// <summary>The znode.</summary>
    [Id(0)]
    public required string Path { get; init; }
}

/// <summary>Creates or replaces a znode, with all that is stored about it. Members are named as in a Stat.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WholeZNode")]
public sealed record WholeZNode : CopiedChange
{
    /// <summary>The data; null is not the same as empty.</summary>
    [Id(0)]
    public byte[]? Data { get; init; }

    /// <summary>The ACL, with its password hashes.</summary>
    [Id(1)]
    public IReadOnlyList<AclEntry> Acl { get; init; } = AclEntry.Open;

    /// <inheritdoc cref="ZNodeStat.Czxid"/>
    [Id(2)]
    public Zxid Czxid { get; init; }

    /// <inheritdoc cref="ZNodeStat.Mzxid"/>
    [Id(3)]
    public Zxid Mzxid { get; init; }

    /// <inheritdoc cref="ZNodeStat.CtimeMs"/>
    [Id(4)]
    public long CtimeMs { get; init; }

    /// <inheritdoc cref="ZNodeStat.MtimeMs"/>
    [Id(5)]
    public long MtimeMs { get; init; }

    /// <inheritdoc cref="ZNodeStat.Version"/>
    [Id(6)]
    public int Version { get; init; }

    /// <inheritdoc cref="ZNodeStat.Aversion"/>
    [Id(7)]
    public int Aversion { get; init; }

    /// <summary>The ephemeralOwner of ZooKeeper's files, which also marks containers and holds TTLs.</summary>
    [Id(8)]
    public long Owner { get; init; }

    /// <summary>The number of children ever created, which is the next sequence number.</summary>
    [Id(9)]
    public int ChildrenCreated { get; init; }

    /// <inheritdoc cref="ZNodeStat.Pzxid"/>
    [Id(10)]
    public Zxid Pzxid { get; init; }

    /// <summary>Whether an existing znode keeps its own <see cref="ChildrenCreated"/> and <see cref="Pzxid"/>.</summary>
    [Id(11)]
    public bool KeepsCounters { get; init; }
}

/// <summary>Sets the ACL of a znode, if it exists.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopiedAcl")]
internal sealed record CopiedAcl([property: Id(0)] IReadOnlyList<AclEntry> Acl, [property: Id(1)] int Aversion) : CopiedChange;

/// <summary>Sets the child counters of a znode, if it exists.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopiedCounters")]
internal sealed record CopiedCounters([property: Id(0)] int ChildrenCreated, [property: Id(1)] Zxid Pzxid) : CopiedChange;

/// <summary>Deletes a znode without children, if it exists.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CopiedDeletion")]
internal sealed record CopiedDeletion : CopiedChange;
