using System.Text.Json.Nodes;

namespace StreamCoord.Api.Models;

/// <summary>A znode without its data.</summary>
public sealed record ZNodeSummary(string Path, int DataLength, int Children, int Version, long Mtime, string? EphemeralOwner);

/// <summary>A znode with the beginning of its data.</summary>
/// <param name="Stat">The same fields as in <c>GET /v1/znodes/{path}</c>.</param>
/// <param name="Acl">Entries of the form scheme:id:permissions.</param>
public sealed record ZNodeDetail(ZNodeSummary Summary, BytesPreview? Data, JsonObject Stat, IReadOnlyList<string> Acl);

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
