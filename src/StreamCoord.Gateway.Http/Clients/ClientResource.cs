using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.ClientMetrics;

namespace StreamCoord.Gateway.Http.Clients;

/// <summary><c>/v1/clients</c>.</summary>
internal static class ClientResource
{
    private static readonly (string Name, Func<ClientSummary, IComparable?> Key)[] SortFields =
    [
        ("client_id", client => $"{client.ClientId} {client.InstanceId}"),
        ("user", client => client.User),
        ("software", client => $"{client.Software} {client.Version}"),
        .. ClientSummary.LatencyKinds.Select(kind =>
            (kind, (Func<ClientSummary, IComparable?>)(client => client.Latencies.GetValueOrDefault(kind)?.AverageMs))
        ),
    ];

    public static async Task<Page<ClientSummary>> ListAsync(HttpContext context) =>
        ListQuery
            .Of(context)
            .Apply(
                (await context.RequestServices.GetRequiredService<IClientMetrics>().ListAsync()).Select(Summarize),
                client => $"{client.ClientId} {client.InstanceId} {client.User} {client.Address} {client.Software} {client.Version}",
                SortFields
            );

    private static ClientSummary Summarize(ClientReport report) =>
        new(
            report.Client.FormatId(),
            report.Client.ClientId,
            report.Client.User,
            report.Client.Address,
            report.Client.Software,
            report.Client.Version,
            report.Broker.Value,
            report.IdleMs,
            report.HasClosed,
            report.Latencies.ToDictionary(latency => latency.Kind, latency => new Latency(latency.AverageMs, latency.MaxMs))
        );
}
