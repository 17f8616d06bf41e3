namespace StreamCoord.ZNodes;

/// <summary>The kinds of znode (ZooKeeper's CreateMode, with its flags).</summary>
public enum CreateMode
{
    /// <summary>Stays until it is deleted.</summary>
    Persistent = 0,

    /// <summary>Deleted when its session ends; cannot have children.</summary>
    Ephemeral = 1,

    /// <summary>Persistent, with the parent's counter appended to its name.</summary>
    PersistentSequential = 2,

    /// <summary>Ephemeral, with the parent's counter appended to its name.</summary>
    EphemeralSequential = 3,

    /// <summary>Deleted some time after its last child is deleted.</summary>
    Container = 4,

    /// <summary>Deleted when it has no children and its data was not set for its TTL.</summary>
    PersistentWithTtl = 5,

    /// <summary>Like <see cref="PersistentWithTtl"/>, with the parent's counter appended to its name.</summary>
    PersistentSequentialWithTtl = 6,
}

/// <summary>A request to the znode tree. Immutable; do not modify its buffers or lists until the reply arrives.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ZNodeOperation")]
public abstract record ZNodeOperation;

/// <summary>A request that changes the tree: it goes to the sequencer and takes a zxid when it succeeds.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WriteOperation")]
public abstract record WriteOperation : ZNodeOperation
{
    /// <summary>The expected version that matches any version.</summary>
    public const int AnyVersion = -1;
}

/// <summary>A request that the receiving silo serves at its applied zxid.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReadOperation")]
public abstract record ReadOperation : ZNodeOperation;

/// <summary>Creates a znode. The reply has its path and Stat.</summary>
/// <param name="Path">The path; a sequential mode appends ten digits.</param>
/// <param name="Data">The data; null is not the same as empty.</param>
/// <param name="Acl">The ACL. Children do not inherit it.</param>
/// <param name="Mode">The kind of znode.</param>
/// <param name="TtlMs">For the two TTL modes: 1 to 2^40 - 1 milliseconds; else 0.</param>
/// <param name="MayExist">
/// If true, an existing znode is left unchanged and the reply succeeds with only its path. Not for sequential modes.
/// </param>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("StreamCoord.CreateOperation")]
public sealed record CreateOperation(
    [property: Id(0)] string Path,
    ReadOnlyMemory<byte>? Data,
    [property: Id(2)] IReadOnlyList<AclEntry> Acl,
    [property: Id(3)] CreateMode Mode = CreateMode.Persistent,
    [property: Id(4)] long TtlMs = 0,
    [property: Id(6)] bool MayExist = false
) : WriteOperation
{
    // Stored as two fields, because Orleans cannot deserialize a nullable ReadOnlyMemory that occurs twice in a message.
    [Id(1)]
    private readonly bool _hasData = Data.HasValue;

    [Id(5)]
    private readonly ReadOnlyMemory<byte> _data = Data.GetValueOrDefault();

    /// <summary>The data; null is not the same as empty.</summary>
    public ReadOnlyMemory<byte>? Data => _hasData ? _data : default(ReadOnlyMemory<byte>?);
}

/// <summary>Deletes a znode without children.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.DeleteOperation")]
public sealed record DeleteOperation([property: Id(0)] string Path, [property: Id(1)] int ExpectedVersion = WriteOperation.AnyVersion)
    : WriteOperation;

/// <summary>Sets a znode's data. The reply has its Stat.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("StreamCoord.SetDataOperation")]
public sealed record SetDataOperation(
    [property: Id(0)] string Path,
    ReadOnlyMemory<byte>? Data,
    [property: Id(2)] int ExpectedVersion = WriteOperation.AnyVersion
) : WriteOperation
{
    // Stored as two fields, because Orleans cannot deserialize a nullable ReadOnlyMemory that occurs twice in a message.
    [Id(1)]
    private readonly bool _hasData = Data.HasValue;

    [Id(3)]
    private readonly ReadOnlyMemory<byte> _data = Data.GetValueOrDefault();

    /// <summary>The data; null is not the same as empty.</summary>
    public ReadOnlyMemory<byte>? Data => _hasData ? _data : default(ReadOnlyMemory<byte>?);
}

/// <summary>Sets a znode's access control list. The reply has its Stat.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SetAclOperation")]
public sealed record SetAclOperation(
    [property: Id(0)] string Path,
    [property: Id(1)] IReadOnlyList<AclEntry> Acl,
    [property: Id(2)] int ExpectedVersion = WriteOperation.AnyVersion
) : WriteOperation;

/// <summary>Succeeds when a znode exists and has the version. Only within a multi.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CheckOperation")]
public sealed record CheckOperation([property: Id(0)] string Path, [property: Id(1)] int ExpectedVersion = WriteOperation.AnyVersion)
    : WriteOperation
{
    /// <summary>
    /// Unless it is zero, a znode that another transaction has created counts as missing. A version cannot tell that, because it starts
    /// again with each znode of that path.
    /// </summary>
    [Id(2)]
    public Zxid Czxid { get; init; }
}

/// <summary>Succeeds if the znode does not exist or has a different version. Only within a multi.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CheckMissingOperation")]
public sealed record CheckMissingOperation([property: Id(0)] string Path, [property: Id(1)] int RefusedVersion = WriteOperation.AnyVersion)
    : WriteOperation;

/// <summary>Deletes a znode and its descendants under one zxid. Fails with NotEmpty if the subtree exceeds the limit.</summary>
/// <param name="Path">The znode.</param>
/// <param name="NodesMax">The maximum number of znodes. All subtrees in a multi must also fit in the multi's limit together.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.DeleteTreeOperation")]
public sealed record DeleteTreeOperation([property: Id(0)] string Path, [property: Id(1)] long NodesMax) : WriteOperation;

/// <summary>
/// Executes create, delete, set data and check operations atomically under one zxid. Results are in operation order. On failure, earlier
/// operations report Ok and later ones RuntimeInconsistency.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MultiOperation")]
public sealed record MultiOperation([property: Id(0)] IReadOnlyList<WriteOperation> Operations) : WriteOperation;

/// <summary>Opens a session. The reply has its id, password and negotiated timeout.</summary>
/// <param name="TimeoutMs">The requested timeout, clamped to the configured range (2 to 20 ticks by default).</param>
/// <param name="Node">The node that the client is connected to.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.OpenSessionOperation")]
public sealed record OpenSessionOperation([property: Id(0)] int TimeoutMs, [property: Id(1)] NodeId Node) : WriteOperation;

/// <summary>Ends a session and deletes its ephemeral znodes, all under one zxid.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CloseSessionOperation")]
public sealed record CloseSessionOperation([property: Id(0)] SessionId Session) : WriteOperation;

/// <summary>Gets a znode's Stat.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ExistsOperation")]
public sealed record ExistsOperation([property: Id(0)] string Path) : ReadOperation;

/// <summary>Gets a znode's data and Stat.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.GetDataOperation")]
public sealed record GetDataOperation([property: Id(0)] string Path) : ReadOperation;

/// <summary>Selects which children to list.</summary>
public enum ChildFilter
{
    /// <summary>All children.</summary>
    All = 0,

    /// <summary>Non-ephemeral children.</summary>
    Lasting = 1,

    /// <summary>Ephemeral children.</summary>
    Ephemeral = 2,
}

/// <summary>Gets a znode's Stat and the names of its children, unordered.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.GetChildrenOperation")]
public sealed record GetChildrenOperation([property: Id(0)] string Path, [property: Id(1)] ChildFilter Filter = ChildFilter.All)
    : ReadOperation;

/// <summary>Gets a znode's ACL and Stat. Digests are masked unless the caller has the Admin permission.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.GetAclOperation")]
public sealed record GetAclOperation([property: Id(0)] string Path) : ReadOperation;

/// <summary>Counts a znode's descendants.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CountDescendantsOperation")]
public sealed record CountDescendantsOperation([property: Id(0)] string Path) : ReadOperation;

/// <summary>Lists the caller's ephemeral znodes whose paths start with a prefix.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.GetEphemeralsOperation")]
public sealed record GetEphemeralsOperation([property: Id(0)] string PathPrefix) : ReadOperation;

/// <summary>Runs several reads (exists, get data, get children) at one zxid. Each succeeds or fails independently.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MultiReadOperation")]
public sealed record MultiReadOperation([property: Id(0)] IReadOnlyList<ReadOperation> Operations) : ReadOperation;

/// <summary>Gets the caller's identities.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WhoAmIOperation")]
public sealed record WhoAmIOperation : ReadOperation;
