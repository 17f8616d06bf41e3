using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Maps the administration routes: brokers, replicas, reassignments, groups, users, ACLs and backups.</summary>
internal static class AdministrationEndpoints
{
    private const string Json = "application/json";
    private const string Cluster = "/v3/clusters/{cluster}";
    private const string Broker = Cluster + "/brokers/{broker}";
    private const string Partition = Cluster + "/topics/{topic}/partitions/{partition}";
    private const string Group = Cluster + "/consumer-groups/{group}";

    private static readonly ApiAnswer Ok = new(StatusCodes.Status200OK, Json, "The resource.");
    private static readonly ApiAnswer Drained = new(
        StatusCodes.Status200OK,
        Json,
        "broker_id, partitions_left. At 0, stop the broker, then call again to remove it from the znode tree's node list."
    );
    private static readonly ApiAnswer Altered = new(StatusCodes.Status204NoContent, null, "Changed. 40002 for a static broker option.");

    /// <summary>Brokers and their configurations.</summary>
    public static void MapBrokers(this IEndpointRouteBuilder routes)
    {
        BrokerResource brokers = routes.ServiceProvider.GetRequiredService<BrokerResource>();
        BrokerConfigResource configs = routes.ServiceProvider.GetRequiredService<BrokerConfigResource>();
        var change = new ApiBody([Json], "value, or data [{name, value, operation}].");
        routes.Map(
            "GET",
            Cluster + "/brokers",
            brokers.ListAsync,
            "Brokers",
            "List the brokers",
            new ClusterNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map("GET", Broker, brokers.GetAsync, "Brokers", "Describe a broker", new ClusterNeeds(AclOperation.Describe), Ok);
        routes.Map(
            "GET",
            Broker + "/partition-replicas",
            brokers.ListReplicasAsync,
            "Brokers",
            "List a broker's replicas",
            new ClusterNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "POST",
            "/v1/brokers/{broker}/drain",
            routes.ServiceProvider.GetRequiredService<DrainResource>().PostAsync,
            "Brokers",
            "Move all replicas off a broker; repeat to see progress",
            new ClusterNeeds(AclOperation.Alter),
            Drained
        );
        routes.Map(
            "GET",
            Cluster + "/brokers/-/configs",
            configs.ListAllAsync,
            "Brokers",
            "List all brokers' configs",
            new ClusterNeeds(AclOperation.DescribeConfigs),
            Ok
        );
        routes.Map(
            "GET",
            Broker + "/configs",
            configs.ListAsync,
            "Brokers",
            "List a broker's configs",
            new ClusterNeeds(AclOperation.DescribeConfigs),
            Ok
        );
        routes.Map(
            "POST",
            Broker + "/configs:alter",
            configs.AlterAsync,
            "Brokers",
            "Change broker configs",
            new ClusterNeeds(AclOperation.AlterConfigs),
            change,
            Altered
        );
        routes.Map(
            "GET",
            Broker + "/configs/{config}",
            configs.GetAsync,
            "Brokers",
            "Describe a broker config",
            new ClusterNeeds(AclOperation.DescribeConfigs),
            Ok
        );
        routes.Map(
            "PUT",
            Broker + "/configs/{config}",
            configs.PutAsync,
            "Brokers",
            "Set a broker config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            change,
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
        routes.Map(
            "GET",
            Cluster + "/broker-configs",
            configs.ListClusterWideAsync,
            "Brokers",
            "List cluster-wide configs",
            new ClusterNeeds(AclOperation.DescribeConfigs),
            Ok
        );
        routes.Map(
            "POST",
            Cluster + "/broker-configs:alter",
            configs.AlterClusterWideAsync,
            "Brokers",
            "Change cluster-wide configs",
            new ClusterNeeds(AclOperation.AlterConfigs),
            change,
            Altered
        );
        routes.Map(
            "GET",
            Cluster + "/broker-configs/{config}",
            configs.GetClusterWideAsync,
            "Brokers",
            "Describe a cluster-wide config",
            new ClusterNeeds(AclOperation.DescribeConfigs),
            Ok
        );
        routes.Map(
            "PUT",
            Cluster + "/broker-configs/{config}",
            configs.PutClusterWideAsync,
            "Brokers",
            "Set a cluster-wide config",
            new ClusterNeeds(AclOperation.AlterConfigs),
            change,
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

    /// <summary>Backups.</summary>
    public static void MapBackups(this IEndpointRouteBuilder routes) =>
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
                    + "Aborted on a read error."
            )
        );

    /// <summary>Replicas, offsets and reassignments of partitions.</summary>
    public static void MapReplicas(this IEndpointRouteBuilder routes)
    {
        ReplicaResource replicas = routes.ServiceProvider.GetRequiredService<ReplicaResource>();
        ReassignmentResource reassignments = routes.ServiceProvider.GetRequiredService<ReassignmentResource>();
        TopicConfigResource configs = routes.ServiceProvider.GetRequiredService<TopicConfigResource>();
        routes.Map(
            "GET",
            Partition + "/offset",
            replicas.GetOffsetAsync,
            "Topics",
            "Get a partition's start and end offsets",
            new TopicNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Partition + "/replicas",
            replicas.ListAsync,
            "Topics",
            "List a partition's replicas",
            new TopicNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Partition + "/replicas/{broker}",
            replicas.GetAsync,
            "Topics",
            "Describe a replica",
            new TopicNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Partition + "/reassignment",
            reassignments.GetAsync,
            "Topics",
            "Describe a partition's reassignment; 404 if none",
            new ClusterNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Cluster + "/topics/{topic}/partitions/-/reassignment",
            reassignments.ListAsync,
            "Topics",
            "List a topic's reassignments",
            new ClusterNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Cluster + "/topics/-/partitions/-/reassignment",
            reassignments.ListAllAsync,
            "Topics",
            "List all reassignments",
            new LivePart(),
            new ClusterNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "POST",
            "/v1/topics/{topic}/partitions/{partition}/unclean-election",
            routes.ServiceProvider.GetRequiredService<UncleanElectionResource>().PostAsync,
            "Topics",
            "Elect an out-of-sync leader when all in-sync replicas are lost",
            new ClusterNeeds(AclOperation.Alter),
            new ApiParameter("accept_loss", "query", "true to elect; otherwise only reports what would be lost."),
            new ApiAnswer(StatusCodes.Status200OK, Json, "elected, broker_id, end_offset, message.")
        );
        PartitionInspectionResource inspection = routes.ServiceProvider.GetRequiredService<PartitionInspectionResource>();
        routes.Map(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/offset",
            inspection.FindOffsetAsync,
            "Topics",
            "Find the first offset at or after a time, else the end offset",
            new TopicNeeds(AclOperation.Describe),
            new ApiParameter("at", "query", "Milliseconds since 1970, 'earliest' or 'latest' (default)."),
            new ApiAnswer(StatusCodes.Status200OK, Json, "topic, partition, offset.")
        );
        routes.Map(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/verification",
            inspection.VerifyAsync,
            "Topics",
            "Verify a partition's entire log on its leader",
            new TopicNeeds(AclOperation.Describe),
            new ApiAnswer(
                StatusCodes.Status200OK,
                Json,
                "batches, size_bytes, and damage: [{from_offset, to_offset, file, position_bytes, reason}], empty if intact."
            )
        );
        routes.Map("GET", Cluster + "/topics/-/configs", configs.ListAllAsync, "Configs", "List all topics' configs", Ok);
    }

    /// <summary>Consumer groups, their members and their lag.</summary>
    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        ConsumerGroupResource groups = routes.ServiceProvider.GetRequiredService<ConsumerGroupResource>();
        ConsumerLagResource lags = routes.ServiceProvider.GetRequiredService<ConsumerLagResource>();
        routes.Map("GET", Cluster + "/consumer-groups", groups.ListAsync, "Consumer groups", "List the groups", Ok);
        routes.Map("GET", Group, groups.GetAsync, "Consumer groups", "Describe a group", new GroupNeeds(AclOperation.Describe), Ok);
        routes.Map(
            "GET",
            Group + "/consumers",
            groups.ListConsumersAsync,
            "Consumer groups",
            "List a group's members",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/consumers/{consumer}",
            groups.GetConsumerAsync,
            "Consumer groups",
            "Describe a member",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/consumers/{consumer}/assignments",
            groups.ListAssignmentsAsync,
            "Consumer groups",
            "List a member's assignments",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/consumers/{consumer}/assignments/{topic}/partitions/{partition}",
            groups.GetAssignmentAsync,
            "Consumer groups",
            "Describe an assignment",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/lag-summary",
            lags.SummariseAsync,
            "Consumer groups",
            "Get a group's lag summary",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/lags",
            lags.ListAsync,
            "Consumer groups",
            "List a group's lag by partition",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map(
            "GET",
            Group + "/lags/{topic}/partitions/{partition}",
            lags.GetAsync,
            "Consumer groups",
            "Get a group's lag on a partition",
            new GroupNeeds(AclOperation.Describe),
            Ok
        );
        GroupChangeResource changes = routes.ServiceProvider.GetRequiredService<GroupChangeResource>();
        routes.Map(
            "POST",
            "/v1/groups/{group}/offsets",
            changes.SetOffsetsAsync,
            "Consumer groups",
            "Set an empty group's offsets",
            new GroupNeeds(AclOperation.Read),
            new ApiBody([Json], "offsets [{topic, partition, offset}]: the next ones to read."),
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

    /// <summary>Users and their passwords.</summary>
    public static void MapUsers(this IEndpointRouteBuilder routes)
    {
        UserResource users = routes.ServiceProvider.GetRequiredService<UserResource>();
        var done = new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.");
        routes.Map(
            "GET",
            "/v1/users",
            users.ListAsync,
            "Users",
            "List stored users",
            new LivePart(),
            new ClusterNeeds(AclOperation.Describe),
            new ApiAnswer(StatusCodes.Status200OK, Json, "users: [{name, mechanisms}].")
        );
        routes.Map(
            "PUT",
            "/v1/users/{user}",
            users.PutAsync,
            "Users",
            "Create a user, or change a password",
            new ClusterNeeds(AclOperation.Alter),
            new ApiBody([Json], "password."),
            done
        );
        routes.Map("DELETE", "/v1/users/{user}", users.DeleteAsync, "Users", "Delete a user", new ClusterNeeds(AclOperation.Alter), done);
    }

    /// <summary>Access control lists.</summary>
    public static void MapAcls(this IEndpointRouteBuilder routes)
    {
        AclResource acls = routes.ServiceProvider.GetRequiredService<AclResource>();
        ApiParameter[] filter =
        [
            new("resource_type", "query", "TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN, USER or ANY. Required for DELETE."),
            new("resource_name", "query", "Default: any."),
            new("pattern_type", "query", "LITERAL, PREFIXED, MATCH (all patterns matching the name) or ANY. Required for DELETE."),
            new("principal", "query", "User:name. Default: any."),
            new("host", "query", "Client address. Default: any."),
            new(
                "operation",
                "query",
                "READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE, "
                    + "ALL or ANY. Required for DELETE."
            ),
            new("permission", "query", "ALLOW, DENY or ANY. Required for DELETE."),
        ];
        const string Members = "resource_type, resource_name, pattern_type, principal, host, operation, permission";
        var created = new ApiAnswer(StatusCodes.Status201Created, null, "Committed and in effect.");
        routes.Map(
            "GET",
            Cluster + "/acls",
            acls.ListAsync,
            "ACLs",
            "List ACLs",
            [new LivePart(), new ClusterNeeds(AclOperation.Describe), .. filter, Ok]
        );
        routes.Map(
            "POST",
            Cluster + "/acls",
            acls.CreateAsync,
            "ACLs",
            "Create an ACL",
            new ClusterNeeds(AclOperation.Alter),
            new ApiBody([Json], $"{Members}."),
            created
        );
        routes.Map(
            "POST",
            Cluster + "/acls:batch",
            acls.CreateBatchAsync,
            "ACLs",
            "Create several ACLs",
            new ClusterNeeds(AclOperation.Alter),
            new ApiBody([Json], $"data [{{{Members}}}]."),
            created
        );
        routes.Map(
            "DELETE",
            Cluster + "/acls",
            acls.DeleteAsync,
            "ACLs",
            "Delete matching ACLs",
            [new ClusterNeeds(AclOperation.Alter), .. filter, new ApiAnswer(StatusCodes.Status200OK, Json, "data: the deleted ACLs.")]
        );
    }
}
