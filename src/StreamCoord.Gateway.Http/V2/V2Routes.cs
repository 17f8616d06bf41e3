using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The routes of the REST Proxy's v2, which have no version prefix.</summary>
internal static class V2Routes
{
    private const string Topic = "/topics/{topic}";
    private const string Instance = "/consumers/{group}/instances/{instance}";
    private const string Partition = Topic + "/partitions/{partition}";

    private static readonly ApiAnswer Ok = new(StatusCodes.Status200OK, MediaTypes.Plain, "The resource.");

    private static readonly ApiAnswer Done = new(StatusCodes.Status204NoContent, null, "Done.");

    private static readonly GroupNeeds Member = new(AclOperation.Read);

    public static void AddV2Routes(this IServiceCollection services)
    {
        services.AddSingleton<V2ServiceResource>();
        services.AddSingleton<V2TopicResource>();
        services.AddSingleton<V2ProduceResource>();
        services.AddSingleton<MemoryBudget>();
        services.AddSingleton<ConsumerInstances>();
        services.AddSingleton<V2ConsumerResource>();
        services.AddSingleton<V2SubscriptionResource>();
        services.AddSingleton<V2PositionResource>();
        services.AddSingleton<V2RecordResource>();
    }

    public static void MapV2Routes(this IEndpointRouteBuilder routes)
    {
        MapTopics(routes);
        MapConsumers(routes);
    }

    private static void MapTopics(IEndpointRouteBuilder routes)
    {
        V2ServiceResource service = routes.ServiceProvider.GetRequiredService<V2ServiceResource>();
        V2TopicResource topics = routes.ServiceProvider.GetRequiredService<V2TopicResource>();
        V2ProduceResource produce = routes.ServiceProvider.GetRequiredService<V2ProduceResource>();
        var records = new ApiBody(
            [MediaTypes.Binary, MediaTypes.Json],
            "records [{key, value, partition}]: base64 or JSON, by content type."
        );
        var produced = new ApiAnswer(
            StatusCodes.Status200OK,
            MediaTypes.Plain,
            "offsets [{partition, offset, error_code, error}], one per record."
        );
        routes.Map("GET", "/", V2ServiceResource.GetRootAsync, "v2", "Check that v2 is available", Ok);
        routes.Map("POST", "/", V2ServiceResource.GetRootAsync, "v2", "Check that v2 is available", Ok);
        routes.Map("GET", "/brokers", service.ListBrokersAsync, "v2", "List the brokers", new ClusterNeeds(AclOperation.Describe), Ok);
        routes.Map("GET", "/topics", topics.ListAsync, "v2", "List topic names", Ok);
        routes.Map("GET", Topic, topics.GetAsync, "v2", "Describe a topic", new TopicNeeds(AclOperation.Describe), Ok);
        routes.Map(
            "POST",
            Topic,
            produce.PostAsync,
            "v2",
            "Produce records to a topic",
            records,
            produced,
            new TopicNeeds(AclOperation.Write)
        );
        routes.Map(
            "GET",
            Topic + "/partitions",
            topics.ListPartitionsAsync,
            "v2",
            "List a topic's partitions",
            new TopicNeeds(AclOperation.Describe),
            Ok
        );
        routes.Map("GET", Partition, topics.GetPartitionAsync, "v2", "Describe a partition", new TopicNeeds(AclOperation.Describe), Ok);
        routes.Map(
            "POST",
            Partition,
            produce.PostToPartitionAsync,
            "v2",
            "Produce records to a partition",
            records,
            produced,
            new TopicNeeds(AclOperation.Write)
        );
        routes.Map(
            "GET",
            Partition + "/offsets",
            topics.GetOffsetsAsync,
            "v2",
            "Get a partition's start and end offsets",
            new TopicNeeds(AclOperation.Describe),
            Ok
        );
    }

    private static void MapConsumers(IEndpointRouteBuilder routes)
    {
        V2ConsumerResource consumers = routes.ServiceProvider.GetRequiredService<V2ConsumerResource>();
        V2SubscriptionResource subscriptions = routes.ServiceProvider.GetRequiredService<V2SubscriptionResource>();
        V2PositionResource positions = routes.ServiceProvider.GetRequiredService<V2PositionResource>();
        V2RecordResource records = routes.ServiceProvider.GetRequiredService<V2RecordResource>();
        var partitions = new ApiBody([MediaTypes.Plain], "partitions [{topic, partition}].");
        var offsets = new ApiBody([MediaTypes.Plain], "offsets [{topic, partition, offset}].");
        routes.Map(
            "POST",
            "/consumers/{group}",
            consumers.CreateAsync,
            "v2",
            "Create a consumer on this silo",
            Member,
            new ApiBody(
                [MediaTypes.Plain],
                "name, format (binary, json, avro, jsonschema or protobuf), "
                    + "auto.offset.reset (latest, earliest or none), auto.commit.enable, "
                    + "consumer.request.timeout.ms; all optional."
            ),
            new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Plain, "instance_id, and base_uri for all further requests.")
        );
        routes.Map("DELETE", Instance, consumers.DeleteAsync, "v2", "Delete a consumer; it leaves its group", Member, Done);
        routes.Map(
            "POST",
            Instance + "/subscription",
            subscriptions.SubscribeAsync,
            "v2",
            "Subscribe to topics",
            Member,
            new ApiBody([MediaTypes.Plain], "topics [name], or topic_pattern: a regular expression for whole names."),
            Done
        );
        routes.Map("GET", Instance + "/subscription", subscriptions.GetSubscriptionAsync, "v2", "Get the subscription", Member, Ok);
        routes.Map("DELETE", Instance + "/subscription", subscriptions.UnsubscribeAsync, "v2", "Unsubscribe", Member, Done);
        routes.Map(
            "POST",
            Instance + "/assignments",
            subscriptions.AssignAsync,
            "v2",
            "Assign partitions manually",
            Member,
            partitions,
            Done
        );
        routes.Map("GET", Instance + "/assignments", subscriptions.GetAssignmentAsync, "v2", "Get the assignment", Member, Ok);
        routes.Map("POST", Instance + "/positions", positions.SeekAsync, "v2", "Seek to offsets", Member, offsets, Done);
        routes.Map(
            "POST",
            Instance + "/positions/beginning",
            positions.SeekToBeginningAsync,
            "v2",
            "Seek to the beginning of partitions",
            Member,
            partitions,
            Done
        );
        routes.Map(
            "POST",
            Instance + "/positions/end",
            positions.SeekToEndAsync,
            "v2",
            "Seek to the end of partitions",
            Member,
            partitions,
            Done
        );
        routes.Map(
            "GET",
            Instance + "/records",
            records.GetAsync,
            "v2",
            "Fetch records",
            Member,
            RecordTransfer.Out,
            new ApiParameter("timeout", "query", "Time to wait for records: 0 to 30000 ms. Default: the consumer's setting."),
            new ApiParameter("max_bytes", "query", "Approximate limit on key and value bytes. At least one record is returned."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            new ApiAnswer(
                StatusCodes.Status200OK,
                MediaTypes.Binary,
                "[{topic, key, value, partition, offset}], base64 or JSON, by consumer format."
            )
        );
        routes.Map(
            "POST",
            Instance + "/offsets",
            positions.CommitAsync,
            "v2",
            "Commit the given last processed offsets, or all fetched records",
            Member,
            new ApiBody([MediaTypes.Plain], "offsets [{topic, partition, offset, metadata}], or nothing."),
            new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Plain, "Committed.")
        );
        routes.Map("GET", Instance + "/offsets", positions.GetCommittedAsync, "v2", "Get committed offsets", Member, partitions, Ok);
    }
}
