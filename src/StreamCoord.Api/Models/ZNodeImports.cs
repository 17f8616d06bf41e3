using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>One line of <c>POST /v1/tree/import</c>: a znode as ZooKeeper's files store it.</summary>
/// <param name="Acl">Null for the open ACL.</param>
/// <param name="Owner">0, or the ephemeralOwner that marks a container or holds a TTL.</param>
/// <param name="ChildrenCreated">The next sequence number.</param>
public sealed record ImportedZNode(
    string Path,
    // The generated serializer would write a null array as an empty one.
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] byte[]? Data,
    IReadOnlyList<ImportedAcl>? Acl,
    long Czxid = 0,
    long Mzxid = 0,
    long Pzxid = 0,
    long Ctime = 0,
    long Mtime = 0,
    int Version = 0,
    int Aversion = 0,
    long Owner = 0,
    int ChildrenCreated = 0
);

/// <summary>An ACL entry, with ZooKeeper's permission bits.</summary>
public sealed record ImportedAcl(int Permissions, string Scheme, string Id);

/// <summary>What an import has written, or would write.</summary>
/// <param name="Reserved">The subtrees that were left out, because the service uses their paths.</param>
/// <param name="Shared">The znodes that exist in both trees. They keep their data and ACL, and gain children.</param>
/// <param name="Zxid">The cluster's zxid afterwards.</param>
public sealed record ZNodeImportResult(
    long Znodes,
    long DataBytes,
    IReadOnlyList<string> Reserved,
    IReadOnlyList<string> Shared,
    string Zxid
);
