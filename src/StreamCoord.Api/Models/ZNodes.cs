using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>A znode without its data.</summary>
public sealed record ZNodeSummary(string Path, int DataLength, int Children, int Version, long Mtime, string? EphemeralOwner);

/// <summary>A znode with the beginning of its data.</summary>
/// <param name="Acl">Entries of the form scheme:id:permissions.</param>
public sealed record ZNodeDetail(ZNodeSummary Summary, BytesPreview? Data, Stat Stat, IReadOnlyList<string> Acl);

/// <summary>A znode and all below it.</summary>
/// <param name="LastZxid">The last transaction that created or deleted one of them, or set its data.</param>
public sealed record ZNodeSubtree(string Path, int Znodes, long DataBytes, string LastZxid);

/// <summary>What a caller may do with a znode, as letters of cdrwa.</summary>
public sealed record ZNodeAccess(string Permissions);

/// <summary>The retained versions of a znode.</summary>
/// <param name="Versions">The newest first. Ends with the version that was current at the requested time, if it is retained.</param>
/// <param name="IsComplete">False if compaction or a limit has left out versions in the requested period.</param>
public sealed record ZNodeHistory(IReadOnlyList<ZNodeVersion> Versions, bool IsComplete);

/// <summary>A znode after one change.</summary>
/// <param name="Change">created, data_changed, acl_changed or deleted.</param>
/// <param name="Actor">Null if it was not recorded, or the caller may not see it.</param>
public sealed record ZNodeVersion(string Zxid, long Timestamp, string Change, int Version, BytesPreview? Data, Actor? Actor);

/// <summary>A watch on a znode.</summary>
public sealed record Watcher(string Session, string? Address, string Kind);

/// <summary>ZooKeeper's Stat. Zxids and the session id are hexadecimal, and times are milliseconds since 1970.</summary>
public sealed record Stat(
    string Czxid,
    string Mzxid,
    string Pzxid,
    long Ctime,
    long Mtime,
    int Version,
    int Cversion,
    int Aversion,
    string EphemeralOwner,
    int DataLength,
    int NumChildren
)
{
    /// <summary>Lists the fields by their names in JSON.</summary>
    public IEnumerable<(string Name, string Value)> Describe(Func<long, string> time) =>
        from member in JsonSerializer.SerializeToElement(this, ApiJson.Default.Stat).EnumerateObject()
        select (member.Name, member.Name is "ctime" or "mtime" ? time(member.Value.GetInt64()) : member.Value.ToString());
}

/// <summary>A znode with its data.</summary>
/// <param name="Text">The data, if it is UTF-8.</param>
public sealed record ZNodeWithData(
    string Path,
    ReadOnlyMemory<byte>? DataBase64,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Text,
    Stat Stat
);

/// <summary>A znode without its data.</summary>
public sealed record ZNodeWithStat(string Path, Stat Stat);

/// <summary>The sorted names of a znode's children.</summary>
public sealed record ZNodeChildren(IReadOnlyList<string> Children, Stat Stat);

/// <summary>A znode's ACL, with entries of the form scheme:id:permissions.</summary>
public sealed record ZNodeAcl(IReadOnlyList<string> Acl, Stat Stat);

/// <summary>The data of a watch's event.</summary>
public sealed record WatchedChange(string Path, string Zxid);

/// <summary>One operation of a multi.</summary>
/// <param name="Op">create, set, delete or check.</param>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record MultiOp(
    string Op,
    string Path,
    byte[]? DataBase64 = null,
    int? Version = null,
    string? Mode = null,
    long? TtlMs = null,
    IReadOnlyList<string>? Acl = null
);

/// <summary>Operations that succeed or fail together.</summary>
public sealed record MultiOps(IReadOnlyList<MultiOp> Ops);

/// <summary>The result of one operation of a multi.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record OpResult(string Op, string? Path, Stat? Stat);

/// <summary>The results of a multi, in the order of its operations.</summary>
public sealed record OpResults(IReadOnlyList<OpResult> Results);

/// <summary>Records and znode operations that are committed together.</summary>
public sealed record TransactionBody(IReadOnlyList<TransactionRecord> Records, IReadOnlyList<MultiOp> Ops);

/// <summary>A record of a transaction.</summary>
public sealed record TransactionRecord(string Topic) : V3Record;

/// <summary>Where a transaction's records are, and the results of its operations.</summary>
public sealed record TransactionResult(IReadOnlyList<TransactionOffset> Records, IReadOnlyList<OpResult> Results);

/// <summary>Where a transaction's record is.</summary>
public sealed record TransactionOffset(string Topic, int PartitionId, long Offset);
