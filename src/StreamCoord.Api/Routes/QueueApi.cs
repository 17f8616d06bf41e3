using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Queues, their jobs and their dead letters.</summary>
internal static class QueueApi
{
    /// <summary>Returns the group that one of these routes is about.</summary>
    public static string GroupIn(string url) => Uri.UnescapeDataString(url.Split('/')[3]);

    public static PagedRoute<QueueSummary> List() => new(Get, "/v1/queues");

    public static ApiRoute<QueueDetail> Create() => new(Post, "/v1/queues");

    public static ApiRoute<QueueDetail> Describe(string group) => new(Get, $"/v1/queues/{group}");

    public static ApiRoute Remove(string group) => new(Delete, $"/v1/queues/{group}");

    public static PagedRoute<MemberSummary> Workers(string group) => new(Get, $"/v1/queues/{group}/workers");

    public static ApiRoute<Page<QueueSetting>> Configs(string group) => new(Get, $"/v1/queues/{group}/configs");

    public static ApiRoute Configure(string group) => new(Patch, $"/v1/queues/{group}/configs");

    public static ApiRoute CheckConfigs(string group) => new(Post, $"/v1/queues/{group}/configs:check");

    public static ApiRoute Reset(string group, string topic, string to) =>
        new(Post, $"/v1/queues/{group}/topics/{topic}/reset", QueryParameter.EvenIfEmpty("to", to));

    public static ApiRoute<TakenJobs> Take(string group, string topic, string? decode = null, int? limit = null, long? waitMs = null) =>
        new(Post, $"/v1/queues/{group}/topics/{topic}/take", ("decode", decode), ("limit", limit), ("wait_ms", waitMs));

    public static ApiRoute Complete(string group) => new(Post, $"/v1/queues/{group}/complete");

    public static ApiRoute Retry(string group) => new(Post, $"/v1/queues/{group}/retry");

    public static ApiRoute Reject(string group) => new(Post, $"/v1/queues/{group}/reject");

    public static ApiRoute Renew(string group) => new(Post, $"/v1/queues/{group}/renew");

    public static ApiRoute<QueuedJobs> Jobs(string group, JobWindow window, string? state = null) =>
        new(Get, $"/v1/queues/{group}/jobs", [.. window.Parameters, ("state", state)]);

    public static ApiRoute<JobCount> CountJobs(string group, string? state = null) =>
        new(Get, $"/v1/queues/{group}/jobs/count", ("state", state));

    public static ApiRoute<JobOutcome> RunJobs(string group) => new(Post, $"/v1/queues/{group}/jobs/run");

    public static ApiRoute<JobOutcome> PurgeJobs(string group) => new(Post, $"/v1/queues/{group}/jobs/purge");

    public static ApiRoute<QueuedJobs> Letters(string group, JobWindow window, string? reason = null) =>
        new(Get, $"/v1/queues/{group}/dead", [.. window.Parameters, ("reason", reason)]);

    public static ApiRoute<JobCount> CountLetters(string group, string? reason = null) =>
        new(Get, $"/v1/queues/{group}/dead/count", ("reason", reason));

    public static ApiRoute<JobOutcome> PurgeLetters(string group) => new(Post, $"/v1/queues/{group}/dead/purge");

    public static ApiRoute<RedriveResult> Redrive(string group) => new(Post, $"/v1/queues/{group}/dead/redrive");
}

/// <summary>A page of jobs or dead letters.</summary>
internal sealed record JobWindow(Decoding Decoding, int ValueBytes, string? Cursor, int? Limit = null)
{
    public QueryParameter[] Parameters => [.. Decoding.Parameters, ("value_bytes", ValueBytes), ("cursor", Cursor), ("limit", Limit)];
}
