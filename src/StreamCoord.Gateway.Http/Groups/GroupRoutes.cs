using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>The routes of consumer groups, their members and their lag.</summary>
internal static class GroupRoutes
{
    private const string Cluster = "/v3/clusters/{cluster}";
    private const string Group = Cluster + "/consumer-groups/{group}";

    public static void AddGroupRoutes(this IServiceCollection services)
    {
        services.AddSingleton<GroupReader>();
        services.AddSingleton<ConsumerGroupResource>();
        services.AddSingleton<ConsumerLagResource>();
        services.AddSingleton<GroupChangeResource>();
    }

    public static void MapGroupRoutes(this IEndpointRouteBuilder routes)
    {
        MapGroups(routes);
        MapChanges(routes);
        MapFigures(routes);
        MapStuckRecords(routes);
    }

    private static void MapGroups(IEndpointRouteBuilder routes)
    {
        ConsumerGroupResource groups = routes.ServiceProvider.GetRequiredService<ConsumerGroupResource>();
        ConsumerLagResource lags = routes.ServiceProvider.GetRequiredService<ConsumerLagResource>();
        routes.MapModel("GET", Cluster + "/consumer-groups", groups.ListAsync, "Consumer groups", "List the groups");
        routes.MapModel("GET", Group, groups.GetAsync, "Consumer groups", "Describe a group", new GroupNeeds(AclOperation.Describe));
        routes.MapModel(
            "GET",
            Group + "/consumers",
            groups.ListConsumersAsync,
            "Consumer groups",
            "List a group's members",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/consumers/{consumer}",
            groups.GetConsumerAsync,
            "Consumer groups",
            "Describe a member",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/consumers/{consumer}/assignments",
            groups.ListAssignmentsAsync,
            "Consumer groups",
            "List a member's assignments",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/consumers/{consumer}/assignments/{topic}/partitions/{partition}",
            groups.GetAssignmentAsync,
            "Consumer groups",
            "Describe an assignment",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/lag-summary",
            lags.SummariseAsync,
            "Consumer groups",
            "Get a group's lag summary",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/lags",
            lags.ListAsync,
            "Consumer groups",
            "List a group's lag by partition",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Group + "/lags/{topic}/partitions/{partition}",
            lags.GetAsync,
            "Consumer groups",
            "Get a group's lag on a partition",
            new GroupNeeds(AclOperation.Describe)
        );
    }

    private static void MapChanges(IEndpointRouteBuilder routes)
    {
        GroupChangeResource changes = routes.ServiceProvider.GetRequiredService<GroupChangeResource>();
        routes.Map(
            "POST",
            "/v1/groups/{group}/offsets",
            changes.SetOffsetsAsync,
            "Consumer groups",
            "Set an empty group's offsets",
            new GroupNeeds(AclOperation.Read),
            ApiBody.Of<GroupOffsetsBody>("The next ones to read."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
        routes.Map(
            "DELETE",
            "/v1/groups/{group}",
            changes.DeleteAsync,
            "Consumer groups",
            "Delete an empty group and its offsets",
            new GroupNeeds(AclOperation.Delete),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }

    private static void MapStuckRecords(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/groups/{group}/stuck",
            StuckRecordResource.ListAsync,
            "Consumer groups",
            "List the records at which hosted consumers wait",
            [new GroupNeeds(AclOperation.Describe), .. ListQuery.Parameters]
        );
        routes.Map(
            "POST",
            "/v1/groups/{group}/topics/{topic}/skip",
            context => context.Create<StuckRecordResource>().SkipAsync(context),
            "Consumer groups",
            "Make a running consumer skip a stuck record",
            new GroupNeeds(AclOperation.Read),
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("partition", ParameterKind.Number, "The record's partition. Required."),
            new ApiParameter("offset", ParameterKind.Number, "Its offset. Required."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.")
        );
    }

    private static void MapFigures(IEndpointRouteBuilder routes)
    {
        var describe = new GroupNeeds(AclOperation.Describe);
        routes.MapQuery(
            "/v1/groups",
            GroupFiguresResource.ListAsync,
            "Figures",
            "List groups with their lag",
            [new ApiParameter("topic", ParameterKind.Text, "Only groups with committed offsets in this topic."), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}",
            context => context.Create<GroupFiguresResource>().GetAsync(context),
            "Figures",
            "Get a group's state and lag",
            describe
        );
        routes.MapQuery(
            "/v1/groups/{group}/members",
            context => context.Create<GroupFiguresResource>().ListMembersAsync(context),
            "Figures",
            "List a group's members",
            [describe, .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}/lags",
            context => context.Create<GroupFiguresResource>().ListLagsAsync(context),
            "Figures",
            "List a group's lag by partition",
            [describe, .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}/topology",
            context => context.Create<TopologyResource>().GetAsync(context),
            "Figures",
            "Get a streams group's topology",
            describe
        );
        routes.MapQuery(
            "/v1/groups/{group}/tasks",
            context => context.Create<TopologyResource>().ListTasksAsync(context),
            "Figures",
            "List a streams group's tasks with their owners and lag",
            [describe, .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/groups/{group}/reset-plan",
            context => context.Create<ResetPlanResource>().GetAsync(context),
            "Figures",
            "Preview an offset reset",
            describe,
            new ApiParameter("to", ParameterKind.Text, "earliest, latest or milliseconds since 1970. Required without offset."),
            new ApiParameter("offset", ParameterKind.Number, "An offset, which is limited to those of each partition."),
            new ApiParameter("partition", ParameterKind.Number, "Only this partition."),
            Records.RecordDecoder.Parameter,
            Records.RecordFormats.KeyParameter,
            Records.RecordFormats.ValueParameter,
            new ApiParameter("topic", ParameterKind.Text, "Default: the topics in which the group has committed offsets.")
        );
    }
}
