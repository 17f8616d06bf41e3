using StreamCoord.Api.Models;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>Explains whether a session is alive, or why it ended.</summary>
internal sealed class SessionExplanationResource(ClusterSessionResource sessions, EventResource events)
{
    public async Task<Explanation> ExplainAsync(HttpContext context)
    {
        (SessionId id, LiveSession? live) = await sessions.FindAsync(context);
        if (live is not null)
        {
            string client =
                live.IsService ? $"It belongs to broker {live.Broker}."
                : live.Address is null ? "The address of its client is not known."
                : $"Its client at {live.Address} last connected to broker {live.Broker}.";
            return new Explanation("The session is alive.", [client, $"It expires after {live.TimeoutMs} ms without a heartbeat."], []);
        }

        Explanation ended = await events.CompleteAsync(
            new Explanation("The session does not exist, and no end of it is recorded.", [], []),
            SubjectKinds.Session,
            id.ToString()
        );
        return ended.Events is [var end, ..] ? ended with { Summary = end.Message } : ended;
    }
}
