using Microsoft.AspNetCore.Routing;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Clients;

/// <summary>The routes of Kafka clients' metrics, and of the subscriptions that ask for them.</summary>
internal static class ClientRoutes
{
    private const string Tag = "Client metrics";
    private const string Subscriptions = "/v1/client-subscriptions";
    private const string Subscription = Subscriptions + "/{subscription}";

    public static void MapClientRoutes(this IEndpointRouteBuilder routes)
    {
        object[] change = [new ClusterNeeds(AclOperation.AlterConfigs), new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")];
        routes.MapQuery(
            "/v1/clients",
            ClientResource.ListAsync,
            Tag,
            "List the Kafka clients that have a subscription, with their latencies",
            [new ClusterNeeds(AclOperation.Describe), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            Subscriptions,
            SubscriptionResource.ListAsync,
            Tag,
            "List the subscriptions",
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "PUT",
            Subscription,
            SubscriptionResource.PutAsync,
            Tag,
            "Create or replace a subscription",
            [.. change, ApiBody.Of<MetricsSubscription>("metrics are prefixes or *, and match has NAME=EXPRESSION.")]
        );
        routes.Map("DELETE", Subscription, SubscriptionResource.DeleteAsync, Tag, "Delete a subscription", change);
    }
}
