using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Sessions, and the locks that they hold.</summary>
internal static class SessionApi
{
    public static PagedRoute<SessionSummary> List() => new(Get, "/v1/sessions");

    public static ApiRoute<OpenedSession> Open() => new(Post, "/v1/sessions");

    public static ApiRoute<SessionState> KeepAlive(string session) => new(Put, $"/v1/sessions/{session}");

    public static ApiRoute Close(string session) => new(Delete, $"/v1/sessions/{session}");

    public static ApiRoute Expire(string session) => new(Post, $"/v1/sessions/{session}/expire");

    public static ApiRoute<Explanation> Explain(string session) => new(Get, $"/v1/explain/sessions/{session}");

    public static PagedRoute<LockSummary> Locks() => new(Get, "/v1/locks");
}
