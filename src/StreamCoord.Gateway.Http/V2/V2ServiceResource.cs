using StreamCoord.Api.Models;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Handles the v2 routes / and /brokers. Thread-safe.</summary>
internal sealed class V2ServiceResource(IBrokers brokers)
{
    public static Task GetRootAsync(HttpContext context) => V2Json.AnswerAsync(context, new Nothing());

    public Task ListBrokersAsync(HttpContext context) =>
        V2Json.AnswerAsync(context, new V2Brokers([.. brokers.Alive.Select(broker => broker.NodeId.Value)]));
}
