using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>The routes of topics, their configurations, partitions and replicas.</summary>
internal static class TopicRoutes
{
    private const string Json = "application/json";
    private const string Cluster = "/v3/clusters/{cluster}";
    private const string Topics = "/v3/clusters/{cluster}/topics";
    private const string Topic = "/v3/clusters/{cluster}/topics/{topic}";
    private const string Partition = Cluster + "/topics/{topic}/partitions/{partition}";

    private static readonly ApiAnswer Committed = new(StatusCodes.Status204NoContent, null, "Committed.");

    public static void AddTopicRoutes(this IServiceCollection services)
    {
        services.AddSingleton<TopicResource>();
        services.AddSingleton<TopicConfigResource>();
        services.AddSingleton<ConfigPreviewResource>();
        services.AddSingleton<ReplicaResource>();
        services.AddSingleton<ReassignmentResource>();
        services.AddSingleton<UncleanElectionResource>();
        services.AddSingleton<PartitionInspectionResource>();
    }

    public static void MapTopicRoutes(this IEndpointRouteBuilder routes)
    {
        MapTopics(routes);
        MapConfigs(routes);
        MapReplicas(routes);
        MapMaintenance(routes);
        MapFigures(routes);
    }

    private static void MapTopics(IEndpointRouteBuilder routes)
    {
        TopicResource topics = routes.ServiceProvider.GetRequiredService<TopicResource>();
        var operations = new ApiParameter(
            "include_authorized_operations",
            ParameterKind.Flag,
            "true: authorized_operations lists the caller's permissions."
        );
        routes.MapModel(
            "GET",
            Topics,
            topics.ListAsync,
            "Topics",
            "List the topics",
            operations,
            operations with
            {
                Name = "includeAuthorizedOperations",
            }
        );
        routes.MapModel(
            "GET",
            "/v1/topic-definitions",
            topics.ListDefinitionsAsync,
            "Topics",
            "List the topics with their ids and their own configs",
            new CallerNeeded()
        );
        routes.MapModel(
            "POST",
            "/v1/topics",
            topics.CreateInV1Async,
            "Topics",
            "Create a topic",
            new CallerNeeded(),
            ApiBody.Of<TopicCreation>(),
            new ApiAnswer(StatusCodes.Status201Created, Json, "Committed. 409 if the topic exists.")
        );
        routes.MapModel(
            "POST",
            Topics,
            topics.CreateAsync,
            "Topics",
            "Create or validate a topic",
            ApiBody.Of<CreateTopicBody>(),
            new ApiAnswer(StatusCodes.Status201Created, Json, "The topic; 200 with validate_only.")
        );
        routes.MapModel("GET", Topic, topics.GetAsync, "Topics", "Describe a topic", new TopicNeeds(AclOperation.Describe), operations);
        routes.MapModel(
            "PATCH",
            Topic,
            topics.UpdateAsync,
            "Topics",
            "Add partitions",
            new TopicNeeds(AclOperation.Alter),
            ApiBody.Of<PartitionCountBody>(),
            ExpectedTopicId.Parameter
        );
        routes.Map(
            "DELETE",
            Topic,
            topics.DeleteAsync,
            "Topics",
            "Delete a topic and its records",
            new TopicNeeds(AclOperation.Delete),
            ExpectedTopicId.Parameter,
            Committed
        );
        routes.MapModel(
            "GET",
            Topic + "/partitions",
            topics.ListPartitionsAsync,
            "Topics",
            "List a topic's partitions",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Topic + "/partitions/{partition}",
            topics.GetPartitionAsync,
            "Topics",
            "Describe a partition",
            new TopicNeeds(AclOperation.Describe)
        );
    }

    private static void MapConfigs(IEndpointRouteBuilder routes)
    {
        TopicConfigResource configs = routes.ServiceProvider.GetRequiredService<TopicConfigResource>();
        ConfigPreviewResource previews = routes.ServiceProvider.GetRequiredService<ConfigPreviewResource>();
        var changes = ApiBody.Of<AlterConfigsBody>("operation is SET (the default) or DELETE.");
        routes.MapModel(
            "GET",
            Topic + "/configs",
            configs.ListAsync,
            "Configs",
            "List a topic's configs",
            new LivePart(),
            new TopicNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "POST",
            Topic + "/configs:alter",
            configs.AlterAsync,
            "Configs",
            "Change configs atomically",
            new TopicNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<AlterConfigsBody>("operation is SET (the default) or DELETE."),
            Committed
        );
        routes.MapModel(
            "GET",
            Topic + "/configs/{config}",
            configs.GetAsync,
            "Configs",
            "Describe a config",
            new TopicNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "PUT",
            Topic + "/configs/{config}",
            configs.PutAsync,
            "Configs",
            "Set a config",
            new TopicNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<ConfigValueBody>(),
            Committed
        );
        routes.Map(
            "DELETE",
            Topic + "/configs/{config}",
            configs.DeleteAsync,
            "Configs",
            "Reset a config",
            new TopicNeeds(AclOperation.AlterConfigs),
            Committed
        );
        routes.Map(
            "GET",
            Cluster + "/topics/-/configs",
            configs.ListAllAsync,
            "Configs",
            "List all topics' configs",
            Routes.Ok.Of<V3List<KafkaConfig>>()
        );
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/configs:preview",
            previews.OfTopicAsync,
            "Configs",
            "Count the records that a change of configs would delete",
            new TopicNeeds(AclOperation.AlterConfigs),
            changes
        );
        routes.MapModel(
            "POST",
            "/v1/broker-configs:preview",
            previews.OfBrokerAsync,
            "Configs",
            "Count the records that a change of a broker's configs would delete",
            new ClusterNeeds(AclOperation.AlterConfigs),
            changes
        );
    }

    private static void MapReplicas(IEndpointRouteBuilder routes)
    {
        ReplicaResource replicas = routes.ServiceProvider.GetRequiredService<ReplicaResource>();
        ReassignmentResource reassignments = routes.ServiceProvider.GetRequiredService<ReassignmentResource>();
        routes.MapModel(
            "GET",
            Partition + "/offset",
            replicas.GetOffsetAsync,
            "Topics",
            "Get a partition's start and end offsets",
            new TopicNeeds(AclOperation.Describe),
            new ApiParameter(
                "offset_type",
                ParameterKind.Text,
                "earliest_and_latest (the default), earliest or latest. The response has both."
            )
        );
        routes.MapModel(
            "GET",
            Partition + "/replicas",
            replicas.ListAsync,
            "Topics",
            "List a partition's replicas",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Partition + "/replicas/{broker}",
            replicas.GetAsync,
            "Topics",
            "Describe a replica",
            new TopicNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Partition + "/reassignment",
            reassignments.GetAsync,
            "Topics",
            "Describe a partition's reassignment; 404 if none",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Cluster + "/topics/{topic}/partitions/-/reassignment",
            reassignments.ListAsync,
            "Topics",
            "List a topic's reassignments",
            new ClusterNeeds(AclOperation.Describe)
        );
        routes.MapModel(
            "GET",
            Cluster + "/topics/-/partitions/-/reassignment",
            reassignments.ListAllAsync,
            "Topics",
            "List all reassignments",
            new LivePart(),
            new ClusterNeeds(AclOperation.Describe)
        );
    }

    private static void MapMaintenance(IEndpointRouteBuilder routes)
    {
        routes.MapModel(
            "POST",
            "/v1/topics:replicate",
            ReplicaIncreaseResource.PostAsync,
            "Topics",
            "Raise the replication factor of all topics; repeat to see progress",
            new ClusterNeeds(AclOperation.Alter),
            new ApiParameter("factor", ParameterKind.Number, "The minimum number of replicas. Required.")
        );
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/partitions/{partition}/unclean-election",
            routes.ServiceProvider.GetRequiredService<UncleanElectionResource>().PostAsync,
            "Topics",
            "Elect an out-of-sync leader when all in-sync replicas are lost",
            new ClusterNeeds(AclOperation.Alter),
            new ApiParameter("accept_loss", ParameterKind.Flag, "true to elect; otherwise only reports what would be lost.")
        );
        routes.MapModel(
            "POST",
            "/v1/unclean-elections",
            routes.ServiceProvider.GetRequiredService<UncleanElectionResource>().PostAllAsync,
            "Topics",
            "Elect such a leader for every partition that needs one",
            new WorksWithoutAcls(),
            new ClusterNeeds(AclOperation.Alter),
            new ApiParameter("accept_loss", ParameterKind.Flag, "true to elect; otherwise only reports what would be lost.")
        );
        PartitionInspectionResource inspection = routes.ServiceProvider.GetRequiredService<PartitionInspectionResource>();
        routes.MapModel(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/offset",
            inspection.FindOffsetAsync,
            "Topics",
            "Find the first offset at or after a time, else the end offset",
            new TopicNeeds(AclOperation.Describe),
            new ApiParameter("at", ParameterKind.Text, "Milliseconds since 1970, 'earliest' or 'latest' (default).")
        );
        routes.MapModel(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/verification",
            inspection.VerifyAsync,
            "Topics",
            "Verify a partition's entire log on its leader",
            new TopicNeeds(AclOperation.Describe)
        );
    }

    private static void MapFigures(IEndpointRouteBuilder routes)
    {
        var describe = new TopicNeeds(AclOperation.Describe);
        routes.MapQuery(
            "/v1/topics",
            TopicFiguresResource.ListAsync,
            "Figures",
            "List topics with size, rates and lag",
            [new ApiParameter("internal", ParameterKind.Flag, "true includes the topics of the coordinators."), .. ListQuery.Parameters]
        );
        routes.MapQuery(
            "/v1/topics/{topic}",
            context => context.Create<TopicFiguresResource>().GetAsync(context),
            "Figures",
            "Get a topic's size, rates and lag",
            describe
        );
        routes.MapQuery(
            "/v1/topics/{topic}/usage",
            context => context.Create<TopicUsageResource>().GetAsync(context),
            "Figures",
            "Get who writes and reads a topic, where its bytes are, and what deletes them",
            describe
        );
        routes.MapQuery(
            "/v1/topics/{topic}/partitions",
            context => context.Create<TopicFiguresResource>().ListPartitionsAsync(context),
            "Figures",
            "List partitions with offsets and size",
            [describe, .. ListQuery.Parameters]
        );
    }
}
