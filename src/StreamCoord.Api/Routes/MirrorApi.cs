using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Mirrors of other clusters.</summary>
internal static class MirrorApi
{
    public static ApiRoute<Page<MirrorDetail>> List() => new(Get, "/v1/mirrors");

    public static ApiRoute<MirrorCheckResult> Check() => new(Post, "/v1/mirrors:check");

    public static ApiRoute<MirrorDetail> Create(string mirror) => new(Put, $"/v1/mirrors/{mirror}");

    public static ApiRoute<MirrorDetail> Describe(string mirror) => new(Get, $"/v1/mirrors/{mirror}");

    public static ApiRoute<MirrorDetail> Alter(string mirror) => new(Patch, $"/v1/mirrors/{mirror}");

    public static ApiRoute<MirrorDetail> Remove(string mirror) => new(Delete, $"/v1/mirrors/{mirror}");

    public static ApiRoute<MirrorDetail> Sync(string mirror, MirrorScope? scope = null) =>
        new(Post, $"/v1/mirrors/{mirror}:sync", scope?.Parameters ?? []);

    public static ApiRoute<MirrorDetail> Promote(string mirror, MirrorScope? scope = null) =>
        new(Post, $"/v1/mirrors/{mirror}:promote", scope?.Parameters ?? []);

    public static ApiRoute<MirrorDetail> FailOver(string mirror, MirrorScope? scope = null) =>
        new(Post, $"/v1/mirrors/{mirror}:failover", scope?.Parameters ?? []);

    public static ApiRoute<MirrorDetail> Resync(string mirror, MirrorScope? scope = null) =>
        new(Post, $"/v1/mirrors/{mirror}:resync", scope?.Parameters ?? []);
}

/// <summary>The topics that a mirror's operation applies to, or none for all, and how long it may wait.</summary>
internal sealed record MirrorScope(string[] Topics, long TimeoutMs)
{
    public QueryParameter[] Parameters => [("topic", Topics), ("timeout_ms", TimeoutMs)];
}
