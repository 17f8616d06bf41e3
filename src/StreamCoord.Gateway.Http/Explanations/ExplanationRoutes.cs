using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Explanations;

/// <summary>The routes of the audit and of explanations.</summary>
internal static class ExplanationRoutes
{
    private const string Audit = "Audit and explanations";

    private static readonly ClusterNeeds Describe = new(AclOperation.Describe);

    public static void AddExplanationRoutes(this IServiceCollection services)
    {
        services.AddOnDemand<EventResource>();
        services.AddOnDemand<StreamExplanationResource>();
        services.AddOnDemand<AccessExplanationResource>();
        services.AddOnDemand<SessionExplanationResource>();
    }

    public static void MapExplanationRoutes(this IEndpointRouteBuilder routes)
    {
        MapEvents(routes);
        MapExplanations(routes);
    }

    private static void MapEvents(IEndpointRouteBuilder routes)
    {
        object[] list =
        [
            Describe,
            new ApiParameter("kind", ParameterKind.Text, "Only this kind of subject, such as topic or session."),
            new ApiParameter("except", ParameterKind.Text, "Not this kind of subject."),
            .. ListQuery.Parameters,
        ];
        routes.MapQuery(
            "/v1/changes",
            context => context.WithEvents<EventResource>().ListChangesAsync(context),
            Audit,
            "List who changed what, newest first",
            list
        );
        routes.MapQuery(
            "/v1/decisions",
            context => context.WithEvents<EventResource>().ListDecisionsAsync(context),
            Audit,
            "List the service's decisions with their reasons",
            list
        );
    }

    private static void MapExplanations(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/explain/groups/{group}",
            context => context.WithEvents<StreamExplanationResource>().ExplainGroupAsync(context),
            Audit,
            "Explain a group's lag and rebalances",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/explain/topics/{topic}",
            context => context.WithEvents<StreamExplanationResource>().ExplainTopicAsync(context),
            Audit,
            "Explain offline, under-replicated and blocked partitions",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/explain/sessions/{session}",
            context => context.WithEvents<SessionExplanationResource>().ExplainAsync(context),
            Audit,
            "Explain why a session ended",
            Describe
        );
        routes.MapQuery(
            "/v1/explain/access",
            context => context.WithEvents<AccessExplanationResource>().GetAsync(context),
            Audit,
            "Explain whether ACLs allow an operation",
            Describe,
            new ApiParameter("user", ParameterKind.Text, "The user's name."),
            new ApiParameter("operation", ParameterKind.Text, "Default: READ."),
            new ApiParameter("resource_type", ParameterKind.Text, "Default: TOPIC."),
            new ApiParameter("resource_name", ParameterKind.Text, "Not needed for the cluster."),
            new ApiParameter("host", ParameterKind.Text, "The client's address. Default: only ACLs for all hosts apply."),
            new ApiParameter("roles", ParameterKind.Text, "The roles in the user's token, separated by commas.")
        );
    }
}
