using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Kafka clients, and the subscriptions to their metrics.</summary>
internal static class ClientApi
{
    public static PagedRoute<ClientSummary> List() => new(Get, "/v1/clients");

    public static ApiRoute<Page<MetricsSubscription>> Subscriptions() => new(Get, "/v1/client-subscriptions");

    public static ApiRoute Subscribe(string subscription) => new(Put, $"/v1/client-subscriptions/{subscription}");

    public static ApiRoute Unsubscribe(string subscription) => new(Delete, $"/v1/client-subscriptions/{subscription}");
}
