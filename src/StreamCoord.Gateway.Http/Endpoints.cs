using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Gateway.Http.SchemaRecords;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Maps the record and topic routes to their handlers and descriptions.</summary>
internal static class Endpoints
{
    private const string Json = "application/json";
    private const string Clusters = "/v3/clusters";
    private const string Topics = "/v3/clusters/{cluster}/topics";
    private const string Topic = "/v3/clusters/{cluster}/topics/{topic}";

    /// <summary>Reading, following and importing records.</summary>
    public static void MapRecords(this IEndpointRouteBuilder routes)
    {
        RecordPageResource pages = routes.ServiceProvider.GetRequiredService<RecordPageResource>();
        RecordStreamResource streams = routes.ServiceProvider.GetRequiredService<RecordStreamResource>();
        RecordImportResource imports = routes.ServiceProvider.GetRequiredService<RecordImportResource>();
        routes.Map(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/records",
            pages.GetAsync,
            "Records",
            "Read a page of records",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("offset", "query", "Start offset: a number, 'earliest' (default) or 'latest'."),
            new ApiParameter("max_bytes", "query", "Approximate limit: 1 to 16777216, default 1048576. At least one batch is read."),
            new ApiParameter("max_wait_ms", "query", "Time to wait for records: 0 (default) to 30000."),
            RecordDecoder.Parameter,
            new ApiAnswer(StatusCodes.Status200OK, Json, "records, next_offset, high_watermark.")
        );
        routes.Map(
            "DELETE",
            "/v1/topics/{topic}/partitions/{partition}/records",
            routes.ServiceProvider.GetRequiredService<RecordDeletionResource>().DeleteAsync,
            "Records",
            "Delete the oldest records of a partition",
            new TopicNeeds(AclOperation.Delete),
            new ApiParameter("before", "query", "The first offset to keep. Required."),
            new ApiAnswer(StatusCodes.Status200OK, Json, "topic, partition, the new log_start_offset.")
        );
        var events = new ApiAnswer(
            StatusCodes.Status200OK,
            "text/event-stream",
            "One unnamed JSON event per record. The first event and heartbeats carry only the position, as their id."
        );
        routes.Map(
            "GET",
            "/v1/topics/{topic}/records:stream",
            streams.GetAsync,
            "Records",
            "Stream a topic as server-sent events",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("from", "query", "'latest' (default) or 'earliest'."),
            RecordDecoder.Parameter,
            new ApiParameter("Last-Event-ID", "header", "The event id to resume after."),
            events
        );
        routes.Map(
            "POST",
            "/v1/topics/{topic}/records:stream",
            streams.GetAsync,
            "Records",
            "Resume a stream whose position is too long for a header (more than about 10,000 partitions)",
            new ChangesNothing(),
            new TopicNeeds(AclOperation.Read),
            RecordDecoder.Parameter,
            new ApiBody(["text/plain"], "The event id to resume after."),
            events
        );
        var lines = new ApiBody(
            ["text/plain", "application/x-ndjson", "text/csv", "application/octet-stream"],
            "One record per line: "
                + "the line itself, or with application/x-ndjson an object with key, value, headers, timestamp and partition."
        );
        var key = new ApiParameter("key", "query", "With text/csv; header=present: the key column.");
        var resume = new ApiParameter(
            "resume",
            "query",
            "The resume token of a failed import. Resend the whole file; imported lines are skipped."
        );
        var keySchema = new ApiParameter("key_schema", "query", "Encode JSON keys with this schema id, or 'latest'.");
        var valueSchema = new ApiParameter("value_schema", "query", "Encode JSON values with this schema id, or 'latest'.");
        var imported = new ApiAnswer(StatusCodes.Status200OK, Json, "The committed record count and offsets by partition.");
        routes.Map(
            "PUT",
            "/v1/topics/{topic}/records:import",
            imports.PutAsync,
            "Records",
            "Import a file, one record per line",
            key,
            resume,
            keySchema,
            valueSchema,
            lines,
            imported,
            RequestLimits.StreamedBody.Instance,
            new TopicNeeds(AclOperation.Write)
        );
        routes.Map(
            "POST",
            "/v1/topics/{topic}/records:import",
            imports.PutAsync,
            "Records",
            "Import a file, one record per line",
            key,
            resume,
            keySchema,
            valueSchema,
            lines,
            imported,
            RequestLimits.StreamedBody.Instance,
            new TopicNeeds(AclOperation.Write)
        );
    }

    /// <summary>Clusters, topics, partitions and configurations.</summary>
    public static void MapTopics(this IEndpointRouteBuilder routes)
    {
        ClusterResource clusters = routes.ServiceProvider.GetRequiredService<ClusterResource>();
        TopicResource topics = routes.ServiceProvider.GetRequiredService<TopicResource>();
        TopicConfigResource configs = routes.ServiceProvider.GetRequiredService<TopicConfigResource>();
        var ok = new ApiAnswer(StatusCodes.Status200OK, Json, "The resource.");
        var done = new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed.");
        routes.Map("GET", Clusters, clusters.ListAsync, "Clusters", "List clusters (only this one)", ok);
        routes.Map("GET", Clusters + "/{cluster}", clusters.GetAsync, "Clusters", "Describe the cluster", ok);
        var operations = new ApiParameter(
            "include_authorized_operations",
            "query",
            "true: authorized_operations lists the caller's permissions."
        );
        routes.Map("GET", Topics, topics.ListAsync, "Topics", "List the topics", operations, ok);
        routes.Map(
            "POST",
            Topics,
            topics.CreateAsync,
            "Topics",
            "Create or validate a topic",
            new ApiBody([Json], "topic_name, partitions_count, replication_factor, configs [{name, value}], validate_only."),
            new ApiAnswer(StatusCodes.Status201Created, Json, "The topic; 200 with validate_only.")
        );
        routes.Map("GET", Topic, topics.GetAsync, "Topics", "Describe a topic", new TopicNeeds(AclOperation.Describe), operations, ok);
        routes.Map(
            "PATCH",
            Topic,
            topics.UpdateAsync,
            "Topics",
            "Add partitions",
            new TopicNeeds(AclOperation.Alter),
            new ApiBody([Json], "partitions_count."),
            ok
        );
        routes.Map(
            "DELETE",
            Topic,
            topics.DeleteAsync,
            "Topics",
            "Delete a topic and its records",
            new TopicNeeds(AclOperation.Delete),
            done
        );
        routes.Map(
            "GET",
            Topic + "/partitions",
            topics.ListPartitionsAsync,
            "Topics",
            "List a topic's partitions",
            new TopicNeeds(AclOperation.Describe),
            ok
        );
        routes.Map(
            "GET",
            Topic + "/partitions/{partition}",
            topics.GetPartitionAsync,
            "Topics",
            "Describe a partition",
            new TopicNeeds(AclOperation.Describe),
            ok
        );
        routes.Map(
            "GET",
            Topic + "/configs",
            configs.ListAsync,
            "Configs",
            "List a topic's configs",
            new LivePart(),
            new TopicNeeds(AclOperation.DescribeConfigs),
            ok
        );
        routes.Map(
            "POST",
            Topic + "/configs:alter",
            configs.AlterAsync,
            "Configs",
            "Change configs atomically",
            new TopicNeeds(AclOperation.AlterConfigs),
            new ApiBody([Json], "data [{name, value, operation SET or DELETE}], validate_only."),
            done
        );
        routes.Map(
            "GET",
            Topic + "/configs/{config}",
            configs.GetAsync,
            "Configs",
            "Describe a config",
            new TopicNeeds(AclOperation.DescribeConfigs),
            ok
        );
        routes.Map(
            "PUT",
            Topic + "/configs/{config}",
            configs.PutAsync,
            "Configs",
            "Set a config",
            new TopicNeeds(AclOperation.AlterConfigs),
            new ApiBody([Json], "value."),
            done
        );
        routes.Map(
            "DELETE",
            Topic + "/configs/{config}",
            configs.DeleteAsync,
            "Configs",
            "Reset a config",
            new TopicNeeds(AclOperation.AlterConfigs),
            done
        );
    }

    /// <summary>Produce.</summary>
    public static void MapProduce(this IEndpointRouteBuilder routes)
    {
        ProduceResource produce = routes.ServiceProvider.GetRequiredService<ProduceResource>();
        ProduceBatchResource batch = routes.ServiceProvider.GetRequiredService<ProduceBatchResource>();
        routes.Map(
            "POST",
            Topic + "/records",
            produce.PostAsync,
            "Produce",
            "Produce a record, or a stream of concatenated records",
            new TopicNeeds(AclOperation.Write),
            new ApiBody(
                [Json],
                "partition_id, headers [{name, value in base64}], key and value {type BINARY, JSON or STRING; data}, timestamp."
            ),
            new ApiAnswer(StatusCodes.Status200OK, Json, "One report per record, in order, each with an error_code; 200 is success."),
            RequestLimits.StreamedBody.Instance
        );
        routes.Map(
            "POST",
            Topic + "/records:batch",
            batch.PostAsync,
            "Produce",
            "Produce several records with ids",
            new TopicNeeds(AclOperation.Write),
            new ApiBody([Json], "entries: records as above, each with an id."),
            new ApiAnswer(StatusCodes.Status207MultiStatus, Json, "successes (committed entries) and failures.")
        );
    }

    /// <summary>Maps one method and path.</summary>
    public static void Map(
        this IEndpointRouteBuilder routes,
        string method,
        string pattern,
        RequestDelegate handler,
        string tag,
        string summary,
        params object[] metadata
    ) => routes.MapMethods(pattern, [method], handler).WithTags(tag).WithSummary(summary).WithMetadata([.. metadata, handler.Method]);
}
