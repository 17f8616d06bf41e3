using StreamCoord.Api.Models;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>Lists and expires the sessions of the whole cluster.</summary>
internal sealed class ClusterSessionResource(ITreeInspector tree, ZNodeRequests requests)
{
    private const int PathsMax = 20;

    public async Task<Page<SessionSummary>> ListAsync(HttpContext context)
    {
        ZNodeCaller caller = await requests.CallerAsync(context);
        Page<LiveSession> page = ListQuery
            .Of(context)
            .Apply(
                await tree.ListSessionsAsync(),
                session => $"{session.Id} {session.Address}",
                ("id", session => session.Id.Value),
                ("address", session => session.Address),
                ("ephemerals", session => session.EphemeralPaths.Count)
            );
        return new Page<SessionSummary>([.. page.Items.Select(Summarize)], page.Total);

        SessionSummary Summarize(LiveSession session) =>
            new(
                session.Id.ToString(),
                session.Address,
                session.Broker?.Value,
                session.TimeoutMs,
                session.EphemeralPaths.Count,
                [.. session.EphemeralPaths.Where(path => tree.MaySee(caller, path)).Take(PathsMax).Order(StringComparer.Ordinal)],
                session.IsService
            );
    }

    public async Task ExpireAsync(HttpContext context)
    {
        (SessionId id, LiveSession? live) = await FindAsync(context);
        if (live is not { IsService: false })
        {
            throw new RequestException(
                live is null
                    ? GatewayErrors.NotFound($"Session {id} does not exist.")
                    : GatewayErrors.InvalidRequest($"Session {id} belongs to broker {live.Broker}. Stop the broker to end it.")
            );
        }

        await requests.SendAsync(context, ZNodeCaller.Service with { Origin = HttpOrigins.Of(context) }, new CloseSessionOperation(id));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task<(SessionId, LiveSession?)> FindAsync(HttpContext context)
    {
        SessionId id = ZNodeParameters.Session(RequestParameters.Route(context, "session"));
        return (id, (await tree.ListSessionsAsync()).FirstOrDefault(session => session.Id == id));
    }
}
