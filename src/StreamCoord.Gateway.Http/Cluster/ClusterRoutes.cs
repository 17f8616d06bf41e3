using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The routes of the cluster, its brokers, quorum and backups, and of ZooKeeper's AdminServer.</summary>
internal static class ClusterRoutes
{
    private const string Json = "application/json";
    private const string Clusters = "/v3/clusters";
    private const string Cluster = "/v3/clusters/{cluster}";
    private const string Broker = Cluster + "/brokers/{broker}";
    private const string Voter = "/v1/quorum/voters/{broker}";

    private static readonly ApiAnswer Drained = new(
        StatusCodes.Status200OK,
        Json,
        "When partitions_left is 0, stop the broker, then call again to remove it from the znode tree's node list."
    );
    private static readonly ApiAnswer Altered = new(StatusCodes.Status204NoContent, null, "Changed. 40002 for a static broker option.");

    public static void AddClusterRoutes(this IServiceCollection services)
    {
        services.AddSingleton<ClusterResource>();
        services.AddSingleton<BrokerResource>();
        services.AddSingleton<BrokerConfigResource>();
        services.AddSingleton<DrainResource>();
        services.AddSingleton<QuorumResource>();
        services.AddSingleton<BackupResource>();
        services.AddSingleton<CommandResource>();
    }

    public static void MapClusterRoutes(this IEndpointRouteBuilder routes)
    {
        MapBrokers(routes);
        MapConfigs(routes);
        MapQuorum(routes);
        routes.MapBalanceRoutes();
        routes.MapRestoreRoutes();
        MapBackups(routes);
        MapFigures(routes);
        MapCommands(routes);
    }

    private static void MapBrokers(IEndpointRouteBuilder routes)
    {
        ClusterResource clusters = routes.ServiceProvider.GetRequiredService<ClusterResource>();
        BrokerResource brokers = routes.ServiceProvider.GetRequiredService<BrokerResource>();
        routes.MapModel("GET", Clusters, clusters.ListAsync, "Clusters", "List clusters (only this one)");
        routes.MapModel("GET", Clusters + "/{cluster}", clusters.GetAsync, "Clusters", "Describe the cluster");
        routes.MapModel(
            "GET",
            Cluster + "/brokers",
            brokers.ListAsync,
            "Brokers",
            "List the brokers",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapModel("GET", Broker, brokers.GetAsync, "Brokers", "Describe a broker", new ClusterNeeds(AclOperation.Describe));
        routes.MapModel(
            "GET",
            Broker + "/partition-replicas",
            brokers.ListReplicasAsync,
            "Brokers",
            "List a broker's replicas",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.Map(
            "POST",
            "/v1/brokers/{broker}/confirm-clock",
            ClockResource.ConfirmAsync,
            "Brokers",
            "Confirm a broker's clock after a long downtime",
            new ClusterNeeds(AclOperation.Alter),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "The downtime counts for retention.")
        );
        routes.MapModel(
            "POST",
            "/v1/brokers/{broker}/drain",
            routes.ServiceProvider.GetRequiredService<DrainResource>().PostAsync,
            "Brokers",
            "Move all replicas off a broker; repeat to see progress",
            new ClusterNeeds(AclOperation.Alter),
            new ApiParameter("lower_replication", ParameterKind.Flag, "true to drop the replicas that no other broker can take."),
            Drained
        );
        routes.MapModel(
            "GET",
            "/v1/brokers/{broker}/safe-to-stop",
            StopResource.GetAsync,
            "Brokers",
            "Check whether the others can do without a broker now",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            "/v1/brokers/{broker}/loggers",
            context => context.Create<LoggerResource>().ListAsync(context),
            "Brokers",
            "List a broker's log levels",
            [new ClusterNeeds(AclOperation.DescribeConfigs), .. ListQuery.Parameters]
        );
        routes.Map(
            "PATCH",
            "/v1/brokers/{broker}/loggers",
            context => context.Create<LoggerResource>().PatchAsync(context),
            "Brokers",
            "Change log levels until the broker restarts",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<LoggerChanges>("null restores the configured level."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "In effect.")
        );
    }

    private static void MapConfigs(IEndpointRouteBuilder routes)
    {
        BrokerConfigResource configs = routes.ServiceProvider.GetRequiredService<BrokerConfigResource>();
        routes.MapModel(
            "GET",
            Cluster + "/brokers/-/configs",
            configs.ListAllAsync,
            "Brokers",
            "List all brokers' configs",
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.MapModel(
            "GET",
            Broker + "/configs",
            configs.ListAsync,
            "Brokers",
            "List a broker's configs",
            new LivePart(),
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "POST",
            Broker + "/configs:alter",
            configs.AlterAsync,
            "Brokers",
            "Change broker configs",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<AlterConfigsBody>(),
            Altered
        );
        routes.MapModel(
            "GET",
            Broker + "/configs/{config}",
            configs.GetAsync,
            "Brokers",
            "Describe a broker config",
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "PUT",
            Broker + "/configs/{config}",
            configs.PutAsync,
            "Brokers",
            "Set a broker config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<ConfigValueBody>(),
            Altered
        );
        routes.Map(
            "DELETE",
            Broker + "/configs/{config}",
            configs.DeleteAsync,
            "Brokers",
            "Reset a broker config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            Altered
        );
        routes.MapModel(
            "GET",
            Cluster + "/broker-configs",
            configs.ListClusterWideAsync,
            "Brokers",
            "List cluster-wide configs",
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "POST",
            Cluster + "/broker-configs:alter",
            configs.AlterClusterWideAsync,
            "Brokers",
            "Change cluster-wide configs",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<AlterConfigsBody>(),
            Altered
        );
        routes.MapModel(
            "GET",
            Cluster + "/broker-configs/{config}",
            configs.GetClusterWideAsync,
            "Brokers",
            "Describe a cluster-wide config",
            new ClusterNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "PUT",
            Cluster + "/broker-configs/{config}",
            configs.PutClusterWideAsync,
            "Brokers",
            "Set a cluster-wide config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<ConfigValueBody>(),
            Altered
        );
        routes.Map(
            "DELETE",
            Cluster + "/broker-configs/{config}",
            configs.DeleteClusterWideAsync,
            "Brokers",
            "Reset a cluster-wide config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            Altered
        );
    }

    private static void MapQuorum(IEndpointRouteBuilder routes)
    {
        QuorumResource quorum = routes.ServiceProvider.GetRequiredService<QuorumResource>();
        var alter = new ClusterNeeds(AclOperation.Alter);
        var changed = new ApiAnswer(StatusCodes.Status200OK, Json, "The quorum. 409 if a silo that the change needs is not running.");
        routes.MapModel(
            "GET",
            "/v1/quorum",
            _ => quorum.GetAsync(),
            "Brokers",
            "Describe the quorum; 404 if there is none, 503 without a majority",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapModel("PUT", Voter, quorum.PutAsync, "Brokers", "Make a running silo a voter", alter, changed);
        routes.MapModel("DELETE", Voter, quorum.DeleteAsync, "Brokers", "Make a silo an observer, or remove a stopped one", alter, changed);
    }

    private static void MapBackups(IEndpointRouteBuilder routes)
    {
        routes.Map(
            "POST",
            "/v1/backups",
            routes.ServiceProvider.GetRequiredService<BackupResource>().PostAsync,
            "Backups",
            "Take an online point-in-time backup",
            new ChangesNothing(),
            new ClusterNeeds(AclOperation.Alter),
            new ApiAnswer(
                StatusCodes.Status200OK,
                "application/x-tar",
                "A silo data directory; X-Zxid is its last znode transaction. 503 if another backup is starting or data is unreachable. "
                    + "Aborted on a read error. With Backup:KeyFile, it is encrypted, and sent as application/octet-stream. "
                    + "Without authorization, 403 unless the caller may read every znode."
            )
        );
    }

    private static void MapFigures(IEndpointRouteBuilder routes)
    {
        routes.MapQuery("/v1/overview", OverviewResource.GetAsync, "Figures", "Get the cluster's problems and totals");
        routes.MapModel(
            "GET",
            "/v1/diagnostics",
            context => Task.FromResult(context.RequestServices.GetRequiredService<ISiloDiagnostics>().Read()),
            "Figures",
            "Get this silo's options without secrets, and its latest log lines",
            new ClusterNeeds(AclOperation.Alter)
        );
        routes.MapQuery(
            "/v1/brokers",
            OverviewResource.ListBrokersAsync,
            "Figures",
            "List brokers with replicas and disk space",
            [new ClusterNeeds(AclOperation.Describe), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/series",
            context => context.Create<SeriesResource>().GetAsync(context),
            "Figures",
            "Get the cluster's rates and size over time",
            new ApiParameter("topic", ParameterKind.Text, "Those of this topic instead."),
            new ApiParameter("group", ParameterKind.Text, "The lag of this group instead, or the depth and rates of this queue."),
            new ApiParameter("mirror", ParameterKind.Text, "The lag and rates of this mirror instead."),
            new ApiParameter("tier", ParameterKind.Flag, "true for the local, remote and pending bytes of all tiered topics instead."),
            new ApiParameter("range", ParameterKind.Text, "hour (the default) in steps of 10 seconds, or week in steps of 5 minutes.")
        );
    }

    private static void MapCommands(IEndpointRouteBuilder routes)
    {
        CommandResource commands = routes.ServiceProvider.GetRequiredService<CommandResource>();
        var described = new ClusterNeeds(AclOperation.Describe);
        routes.Map(
            "GET",
            Routes.Commands,
            commands.ListAsync,
            "Commands",
            "List supported ZooKeeper AdminServer commands",
            described,
            new ApiAnswer(StatusCodes.Status200OK, "text/html", "A page of links.")
        );
        routes.Map(
            "GET",
            Routes.Commands + "/{command}",
            commands.GetAsync,
            "Commands",
            "Run an AdminServer command by name or alias",
            described,
            new ApiAnswer(
                StatusCodes.Status200OK,
                "application/json",
                "The AdminServer's fields, command and a null error. 501 if unsupported, 404 if unknown."
            ).Of<JsonObject>()
        );
        foreach (string name in routes.ServiceProvider.GetRequiredService<IServerCommands>().ChangingNames)
        {
            routes.Map(
                "GET",
                $"{Routes.Commands}/{name}",
                context => commands.RunAsync(context, name),
                "Commands",
                "Run a mutating AdminServer command",
                new ClusterNeeds(AclOperation.Alter),
                new ApiAnswer(StatusCodes.Status200OK, "application/json", "command and a null error.").Of<JsonObject>()
            );
        }
    }
}
