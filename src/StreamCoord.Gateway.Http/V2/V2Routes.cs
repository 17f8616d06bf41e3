using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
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
        services.AddSingleton<GroupConsumerResource>();
    }

    public static void MapV2Routes(this IEndpointRouteBuilder routes)
    {
        routes.MapGroupConsumerRoutes();
        MapTopics(routes);
        MapConsumers(routes);
    }

    private static void MapTopics(IEndpointRouteBuilder routes)
    {
        V2ServiceResource service = routes.ServiceProvider.GetRequiredService<V2ServiceResource>();
        V2TopicResource topics = routes.ServiceProvider.GetRequiredService<V2TopicResource>();
        V2ProduceResource produce = routes.ServiceProvider.GetRequiredService<V2ProduceResource>();
        var records = ApiBody.Of<V2Records>("Keys and values are base64 or JSON, by content type.", MediaTypes.Binary, MediaTypes.Json);
        var produced = new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Plain, "One result per record.").Of<V2Reports>();
        routes.Map("GET", "/", V2ServiceResource.GetRootAsync, "v2", "Check that v2 is available", Ok.Of<Nothing>());
        routes.Map(
            "POST",
            "/",
            V2ServiceResource.GetRootAsync,
            "v2",
            "Check that v2 is available",
            Ok.Of<Nothing>(),
            new IgnoresUnknownNames()
        );
        routes.Map(
            "GET",
            "/brokers",
            service.ListBrokersAsync,
            "v2",
            "List the brokers",
            new ClusterNeeds(AclOperation.Describe),
            Ok.Of<V2Brokers>()
        );
        routes.Map("GET", "/topics", topics.ListAsync, "v2", "List topic names", Ok.Of<IReadOnlyList<string>>());
        routes.Map("GET", Topic, topics.GetAsync, "v2", "Describe a topic", new TopicNeeds(AclOperation.Describe), Ok.Of<V2Topic>());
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
            Ok.Of<IReadOnlyList<V2Partition>>()
        );
        routes.Map(
            "GET",
            Partition,
            topics.GetPartitionAsync,
            "v2",
            "Describe a partition",
            new TopicNeeds(AclOperation.Describe),
            Ok.Of<V2Partition>()
        );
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
            Ok.Of<V2OffsetRange>()
        );
    }

    private static void MapConsumers(IEndpointRouteBuilder routes)
    {
        V2ConsumerResource consumers = routes.ServiceProvider.GetRequiredService<V2ConsumerResource>();
        V2SubscriptionResource subscriptions = routes.ServiceProvider.GetRequiredService<V2SubscriptionResource>();
        V2PositionResource positions = routes.ServiceProvider.GetRequiredService<V2PositionResource>();
        V2RecordResource records = routes.ServiceProvider.GetRequiredService<V2RecordResource>();
        var partitions = ApiBody.Of<PartitionsBody>("", MediaTypes.Plain);
        var offsets = ApiBody.Of<SeekBody>("", MediaTypes.Plain);
        routes.Map(
            "POST",
            "/consumers/{group}",
            consumers.CreateAsync,
            "v2",
            "Create a consumer on this silo",
            Member,
            ApiBody.Of<CreateConsumerBody>(
                "format is binary, json, avro, jsonschema or protobuf, and auto.offset.reset is latest, earliest or none.",
                MediaTypes.Plain
            ) with
            {
                IsOptional = true,
            },
            new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Plain, "instance_id, and base_uri for all further requests.").Of<V2Consumer>()
        );
        routes.Map("DELETE", Instance, consumers.DeleteAsync, "v2", "Delete a consumer; it leaves its group", Member, Done);
        routes.Map(
            "POST",
            Instance + "/subscription",
            subscriptions.SubscribeAsync,
            "v2",
            "Subscribe to topics",
            Member,
            ApiBody.Of<SubscriptionBody>("topics, or a regular expression for whole names.", MediaTypes.Plain),
            Done
        );
        routes.Map(
            "GET",
            Instance + "/subscription",
            subscriptions.GetSubscriptionAsync,
            "v2",
            "Get the subscription",
            Member,
            Ok.Of<SubscriptionBody>()
        );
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
        routes.Map(
            "GET",
            Instance + "/assignments",
            subscriptions.GetAssignmentAsync,
            "v2",
            "Get the assignment",
            Member,
            Ok.Of<PartitionsBody>()
        );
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
            new ApiParameter("timeout", ParameterKind.Number, "Time to wait for records: 0 to 30000 ms. Default: the consumer's setting."),
            new ApiParameter(
                "max_bytes",
                ParameterKind.Number,
                "Approximate limit on key and value bytes. At least one record is returned."
            ),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Binary, "Keys and values are base64 or JSON, by the consumer's format.").Of<
                IReadOnlyList<V2ConsumedRecord>
            >()
        );
        routes.Map(
            "POST",
            Instance + "/offsets",
            positions.CommitAsync,
            "v2",
            "Commit the given last processed offsets, or all fetched records",
            Member,
            ApiBody.Of<OffsetsBody>("Can be left out.", MediaTypes.Plain) with
            {
                IsOptional = true,
            },
            new ApiParameter("async", ParameterKind.Flag, "The response waits for the commit in either case."),
            new ApiAnswer(StatusCodes.Status200OK, MediaTypes.Plain, "Committed.").Of<IReadOnlyList<OffsetBody>>()
        );
        routes.Map(
            "GET",
            Instance + "/offsets",
            positions.GetCommittedAsync,
            "v2",
            "Get committed offsets",
            Member,
            partitions,
            Ok.Of<OffsetsBody>()
        );
    }
}
