using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Znodes, by their absolute path.</summary>
internal static class ZNodeApi
{
    public static ApiRoute<ZNodeWithData> Read(string path) => new(Get, PathOf(path));

    public static ApiRoute<ZNodeWithStat> Stat(string path, bool sync = false) => new(Get, PathOf(path), ("view", "stat"), ("sync", sync));

    public static ApiRoute<ZNodeChildren> ChildNames(string path) => new(Get, PathOf(path), ("view", "children"));

    public static ApiRoute<ZNodeAcl> Acl(string path) => new(Get, PathOf(path), ("view", "acl"));

    public static ApiRoute Watch(string path, string? mode = null) =>
        new(Get, PathOf(path), ("view", "watch"), QueryParameter.EvenIfEmpty("mode", mode));

    public static ApiRoute<ZNodeWithStat> Create(
        string path,
        string? mode = null,
        long? ttlMs = null,
        string? acl = null,
        string? session = null
    ) => new(Post, PathOf(path), ("mode", mode), ("ttl_ms", ttlMs), QueryParameter.EvenIfEmpty("acl", acl), ("session", session));

    public static ApiRoute<ZNodeWithStat> SetData(string path) => new(Put, PathOf(path));

    public static ApiRoute<ZNodeWithStat> SetAcl(string path, string acl) =>
        new(Put, PathOf(path), ("view", "acl"), QueryParameter.EvenIfEmpty("acl", acl));

    public static ApiRoute Remove(string path) => new(Delete, PathOf(path));

    public static ApiRoute<OpResults> Multi() => new(Post, "/v1/znodes:multi");

    public static ApiRoute<ZNodeDetail> Describe(string path, int? dataBytes = null) =>
        new(Get, "/v1/tree/znode", ("path", path), ("data_bytes", dataBytes));

    public static ApiRoute Data(string path, string? zxid = null) => new(Get, "/v1/tree/data", ("path", path), ("zxid", zxid));

    public static ApiRoute<ZNodeSubtree> Subtree(string path) => new(Get, "/v1/tree/subtree", ("path", path));

    public static ApiRoute RemoveSubtree(string path) => new(Delete, "/v1/tree/subtree", ("path", path));

    public static ApiRoute<ZNodeAccess> Permissions(string path, string acl) =>
        new(Get, "/v1/tree/permissions", ("path", path), ("acl", acl));

    public static PagedRoute<ZNodeSummary> Children(string path) => new(Get, "/v1/tree/children", ("path", path));

    public static PagedRoute<ZNodeSummary> Search(string path) => new(Get, "/v1/tree/search", ("path", path));

    public static PagedRoute<Watcher> Watchers(string path) => new(Get, "/v1/tree/watchers", ("path", path));

    public static ApiRoute<ZNodeHistory> History(string path, string? since = null) =>
        new(Get, "/v1/tree/history", ("path", path), ("since", since));

    public static ApiRoute Restore(string path, string zxid, int? version = null) =>
        new(Post, "/v1/tree/restore", ("path", path), ("zxid", zxid), ("version", version));

    public static ApiRoute<ZNodeImportResult> Import(string zxid, long count, bool dryRun = false) =>
        new(Post, "/v1/tree/import", ("zxid", zxid), ("count", count), ("dry_run", dryRun));

    public static ApiRoute Command(string command) => new(Get, $"/commands/{command}");

    private static RoutePath PathOf(string path) => $"/v1/znodes{RoutePath.OfSegments(path.Split('/'))}";
}
