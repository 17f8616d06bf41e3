using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Events;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Errors;
using StreamCoord.Gateway.Http.Explanations;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Gateway.Http.Tree;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>The routes of the audit, explanations, sessions, locks and the tree browser.</summary>
internal static class InspectionEndpoints
{
    private const string Audit = "Audit and explanations";
    private const string Browser = "Browsing znodes";

    private static readonly ClusterNeeds Describe = new(AclOperation.Describe);
    private static readonly ApiParameter Path = new("path", "query", "The znode. Default: the root.");
    private static readonly ApiParameter Version = new("zxid", "query", "The zxid of a version in the znode's history.");
    private static readonly ApiAnswer Committed = new(StatusCodes.Status204NoContent, null, "Committed.");

    public static void AddInspection(this IServiceCollection services)
    {
        Add<EventResource>();
        Add<StreamExplanationResource>();
        Add<AccessExplanationResource>();
        Add<ClusterSessionResource>();
        Add<LockResource>();
        Add<TreeResource>();
        Add<HistoryResource>();
        Add<NameResource>();

        // A factory, so that a host without the services of these routes still passes validation at startup.
        void Add<T>()
            where T : class => services.AddSingleton(provider => ActivatorUtilities.CreateInstance<T>(provider));
    }

    public static void MapInspection(this IEndpointRouteBuilder routes)
    {
        MapEvents(routes);
        MapExplanations(routes);
        MapSessions(routes);
        MapTree(routes);
        MapHistory(routes);
    }

    private static void MapEvents(IEndpointRouteBuilder routes)
    {
        object[] list =
        [
            Describe,
            new ApiParameter("kind", "query", "Only this kind of subject, such as topic or session."),
            .. ListQuery.Parameters,
        ];
        routes.MapQuery(
            "/v1/changes",
            context => Use<EventResource>(context).ListChangesAsync(context),
            Audit,
            "List who changed what, newest first",
            list
        );
        routes.MapQuery(
            "/v1/decisions",
            context => Use<EventResource>(context).ListDecisionsAsync(context),
            Audit,
            "List the service's decisions with their reasons",
            list
        );
    }

    private static void MapExplanations(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/explain/groups/{group}",
            context => Use<StreamExplanationResource>(context).ExplainGroupAsync(context),
            Audit,
            "Explain a group's lag and rebalances",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/explain/topics/{topic}",
            context => Use<StreamExplanationResource>(context).ExplainTopicAsync(context),
            Audit,
            "Explain offline, under-replicated and blocked partitions",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/explain/sessions/{session}",
            context => Use<ClusterSessionResource>(context).ExplainAsync(context),
            Audit,
            "Explain why a session ended",
            Describe
        );
        routes.MapQuery(
            "/v1/explain/access",
            context => Use<AccessExplanationResource>(context).GetAsync(context),
            Audit,
            "Explain whether ACLs allow an operation",
            Describe,
            new ApiParameter("user", "query", "The user's name."),
            new ApiParameter("operation", "query", "Default: READ."),
            new ApiParameter("resource_type", "query", "Default: TOPIC."),
            new ApiParameter("resource_name", "query", "Not needed for the cluster."),
            new ApiParameter("host", "query", "The client's address. Default: only ACLs for all hosts apply.")
        );
    }

    private static void MapSessions(IEndpointRouteBuilder routes)
    {
        object[] list = [Describe, .. ListQuery.Parameters];
        routes.MapQuery(
            "/v1/sessions",
            context => Use<ClusterSessionResource>(context).ListAsync(context),
            Browser,
            "List the cluster's sessions",
            list
        );
        routes.MapQuery(
            "/v1/locks",
            context => Use<LockResource>(context).ListAsync(context),
            Browser,
            "List locks with their holders and waiters",
            list
        );
        routes.Map(
            "POST",
            "/v1/sessions/{session}/expire",
            context => Use<ClusterSessionResource>(context).ExpireAsync(context),
            Browser,
            "Expire another client's session",
            new ClusterNeeds(AclOperation.Alter),
            Committed
        );
    }

    private static void MapTree(IEndpointRouteBuilder routes)
    {
        object[] list = [Path, .. ListQuery.Parameters];
        routes.MapQuery(
            "/v1/names",
            context => Use<NameResource>(context).ListAsync(context),
            Browser,
            "Find topics, groups, sessions and znodes by name",
            [.. ListQuery.Parameters]
        );
        routes.MapQuery("/v1/tree/znode", context => Use<TreeResource>(context).GetAsync(context), Browser, "Describe a znode", Path);
        routes.MapQuery(
            "/v1/tree/children",
            context => Use<TreeResource>(context).ListChildrenAsync(context),
            Browser,
            "List a znode's children",
            list
        );
        routes.MapQuery(
            "/v1/tree/search",
            context => Use<TreeResource>(context).SearchAsync(context),
            Browser,
            "Find up to 10,000 paths below a znode",
            list
        );
        routes.MapQuery(
            "/v1/tree/watchers",
            context => Use<TreeResource>(context).ListWatchersAsync(context),
            Browser,
            "List a znode's watchers",
            [Describe, .. list]
        );
    }

    private static void MapHistory(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/tree/history",
            context => Use<HistoryResource>(context).ListAsync(context),
            Browser,
            "List the versions of a znode, also of a deleted one",
            Path,
            new ApiParameter("since", "query", "Milliseconds since 1970. Default: 24 hours ago.")
        );
        routes.Map(
            "GET",
            "/v1/tree/data",
            context => Use<HistoryResource>(context).DownloadAsync(context),
            Browser,
            "Download a znode's current or earlier data",
            new CallerNeeded(),
            Path,
            Version,
            new ApiAnswer(StatusCodes.Status200OK, "application/octet-stream", "The data.")
        );
        routes.Map(
            "POST",
            "/v1/tree/restore",
            context => Use<HistoryResource>(context).RestoreAsync(context),
            Browser,
            "Restore an earlier version of a znode",
            new CallerNeeded(),
            Path,
            Version,
            new ApiParameter("version", "query", "The expected current version. Omit it to recreate a deleted znode."),
            Committed
        );
    }

    private static T Use<T>(HttpContext context)
        where T : class =>
        context.RequestServices.GetService<IEventLog>() is null
            ? throw new RequestException(GatewayErrors.NotFound("This silo records no events. Call AddEvents when you build it."))
            : context.RequestServices.GetRequiredService<T>();
}
