using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>The routes for signing in, quotas and live updates.</summary>
internal static class CallerEndpoints
{
    private const string Json = "application/json";

    public static void MapLogin(this IEndpointRouteBuilder routes)
    {
        LoginResource logins = routes.ServiceProvider.GetRequiredService<LoginResource>();
        routes.Map(
            "POST",
            "/v1/login",
            logins.PostAsync,
            "Users",
            "Sign in",
            new ChangesNothing(),
            new CallerNeeded(),
            new ApiBody([Json], "user, password."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Sets a cookie that every silo accepts for 12 hours.")
        );
        routes.MapQuery(
            "/v1/me",
            logins.GetAsync,
            "Users",
            "Describe the caller and its rights on the cluster",
            new ApiParameter("topic", "query", "List the rights on this topic instead."),
            new ApiParameter("group", "query", "List the rights on this group instead.")
        );
    }

    public static void MapQuotas(this IEndpointRouteBuilder routes)
    {
        QuotaResource quotas = routes.ServiceProvider.GetRequiredService<QuotaResource>();
        routes.MapQuery(
            "/v1/quotas",
            quotas.ListAsync,
            "Users",
            "List quotas",
            [new ClusterNeeds(AclOperation.DescribeConfigs), .. ListQuery.Parameters]
        );
        routes.Map(
            "PATCH",
            "/v1/quotas",
            quotas.PatchAsync,
            "Users",
            "Set or remove quotas",
            new ClusterNeeds(AclOperation.AlterConfigs),
            new ApiBody([Json], "user, client_id or ip (empty for the default); limits {name: value, or null to remove}."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }

    public static void MapLive(this IEndpointRouteBuilder routes) =>
        routes.Map(
            "GET",
            "/v1/live",
            routes.ServiceProvider.GetRequiredService<LiveResource>().GetAsync,
            "Live updates",
            "Follow several routes in one event stream",
            new CallerNeeded(),
            new ApiParameter("part", "query", "Path and query of a route that has a response schema in OpenAPI. Repeat up to 32 times."),
            new ApiAnswer(
                StatusCodes.Status200OK,
                "text/event-stream",
                "Every second: a 'part' or 'problem' event for each changed response, with its index as id; a 'tick' if all answered. "
                    + "A response above 64 KiB that keeps changing is sent every two or three seconds."
            )
        );
}
