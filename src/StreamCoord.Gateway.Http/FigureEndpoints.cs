using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Figures;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>The routes that list brokers, topics and groups with their figures. They need <see cref="IClusterFigures"/>.</summary>
internal static class FigureEndpoints
{
    private const string Tag = "Figures";

    public static void MapFigures(this WebApplication app)
    {
        app.Use(next =>
            context =>
            {
                InvalidateAfterChange(context);
                return next(context);
            }
        );
        app.MapQuery("/v1/overview", OverviewResource.GetAsync, Tag, "Get the cluster's problems and totals");
        app.MapQuery(
            "/v1/brokers",
            OverviewResource.ListBrokersAsync,
            Tag,
            "List brokers with replicas and disk space",
            [new ClusterNeeds(AclOperation.Describe), .. ListQuery.Parameters]
        );
        app.MapQuery(
            "/v1/series",
            context => context.Create<SeriesResource>().GetAsync(context),
            Tag,
            "Get the cluster's rates and size over time",
            new ApiParameter("topic", "query", "Those of this topic instead."),
            new ApiParameter("group", "query", "The lag of this group instead."),
            new ApiParameter("range", "query", "hour (the default) in steps of 10 seconds, or week in steps of 5 minutes.")
        );
        MapTopicFigures(app);
        MapGroupFigures(app);
    }

    private static void MapTopicFigures(IEndpointRouteBuilder routes)
    {
        var describe = new TopicNeeds(AclOperation.Describe);
        routes.MapQuery(
            "/v1/topics",
            TopicFiguresResource.ListAsync,
            Tag,
            "List topics with size, rates and lag",
            [new ApiParameter("internal", "query", "true includes the topics of the coordinators."), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/topics/{topic}",
            context => context.Create<TopicFiguresResource>().GetAsync(context),
            Tag,
            "Get a topic's size, rates and lag",
            describe
        );
        routes.MapQuery(
            "/v1/topics/{topic}/partitions",
            context => context.Create<TopicFiguresResource>().ListPartitionsAsync(context),
            Tag,
            "List partitions with offsets and size",
            [describe, .. ListQuery.Parameters]
        );
    }

    private static void MapGroupFigures(IEndpointRouteBuilder routes)
    {
        var describe = new GroupNeeds(AclOperation.Describe);
        routes.MapQuery(
            "/v1/groups",
            GroupFiguresResource.ListAsync,
            Tag,
            "List groups with their lag",
            [new ApiParameter("topic", "query", "Only groups with committed offsets in this topic."), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}",
            context => context.Create<GroupFiguresResource>().GetAsync(context),
            Tag,
            "Get a group's state and lag",
            describe
        );
        routes.MapQuery(
            "/v1/groups/{group}/members",
            context => context.Create<GroupFiguresResource>().ListMembersAsync(context),
            Tag,
            "List a group's members",
            [describe, .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}/lags",
            context => context.Create<GroupFiguresResource>().ListLagsAsync(context),
            Tag,
            "List a group's lag by partition",
            [describe, .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}/reset-plan",
            context => context.Create<ResetPlanResource>().GetAsync(context),
            Tag,
            "Preview an offset reset",
            describe,
            new ApiParameter("to", "query", "earliest, latest or milliseconds since 1970. Required."),
            new ApiParameter("topic", "query", "Default: the topics in which the group has committed offsets.")
        );
    }

    // Producers and v2 consumers are left out: their requests are so frequent that no snapshot would be shared.
    private static void InvalidateAfterChange(HttpContext context)
    {
        HttpRequest request = context.Request;
        if (
            !HttpMethods.IsGet(request.Method)
            && RecordTransfer.Of(context.GetEndpoint()) is null
            && !ApiVersions.IsV2(request.Path)
            && request.RouteValues.Keys.Any(name => name is "topic" or "group" or "broker")
            && context.RequestServices.GetService<IClusterFigures>() is { } figures
        )
        {
            context.Response.OnStarting(() =>
            {
                if (context.Response.StatusCode < StatusCodes.Status400BadRequest)
                {
                    figures.Invalidate();
                }
                return Task.CompletedTask;
            });
        }
    }
}
