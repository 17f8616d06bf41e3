using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Handles /v1/sessions: the sessions that own ephemeral znodes. Thread-safe.</summary>
internal sealed class SessionResource(ZNodeRequests requests, ClusterIdentity cluster)
{
    private const int BodyBytesMax = 4096;

    public async Task<OpenedSession> OpenAsync(HttpContext context)
    {
        byte[] body = await ZNodeBody.ReadAsync(context, BodyBytesMax, $"A session request must not exceed {BodyBytesMax} bytes.");
        int timeoutMs = (ZNodeBody.Parse<SessionCreation>(body) ?? new()).TimeoutMs;
        if (timeoutMs < 1)
        {
            RequestException.Throw(ZNodeErrors.BadArguments($"timeout_ms is {timeoutMs}: expected a positive number."));
        }
        ZNodeCaller caller = await requests.CallerAsync(context);
        ZNodeReply reply = await requests.SendAsync(context, caller, new OpenSessionOperation(timeoutMs, cluster.NodeId));
        SessionGrant session = reply.Session!;
        context.Response.Headers.Location = $"/v1/sessions/{session.Session}";
        context.Response.Headers.CacheControl = "no-store";
        context.Response.StatusCode = StatusCodes.Status201Created;
        return new OpenedSession(session.Session.ToString(), Convert.ToBase64String(session.Password.Span), session.TimeoutMs);
    }

    public async Task<SessionState> GetAsync(HttpContext context)
    {
        SessionGrant session = await ResumeAsync(context);
        ZNodeReply reply = await requests.SendAsync(context, new ZNodeCaller(session.Session, []), new GetEphemeralsOperation("/"));
        return new SessionState(session.Session.ToString(), session.TimeoutMs, ZNodeModels.NamesOf(reply));
    }

    public async Task<SessionState> HeartbeatAsync(HttpContext context)
    {
        SessionGrant session = await ResumeAsync(context);
        return new SessionState(session.Session.ToString(), session.TimeoutMs, null);
    }

    public async Task CloseAsync(HttpContext context)
    {
        SessionGrant session = await ResumeAsync(context);
        await requests.SendAsync(
            context,
            new ZNodeCaller(session.Session, []) { Origin = HttpOrigins.Of(context) },
            new CloseSessionOperation(session.Session)
        );
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private Task<SessionGrant> ResumeAsync(HttpContext context) =>
        requests.ResumeSessionAsync(context, RequestParameters.Route(context, "session"));
}
