using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using StreamCoord.Api.Models;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The routes that read, follow, import, search and produce records.</summary>
internal static class RecordRoutes
{
    private const string Json = "application/json";
    private const string Topic = "/v3/clusters/{cluster}/topics/{topic}";
    private const string Tag = "Records";
    private const string Record = "/v1/topics/{topic}/partitions/{partition}/records/{offset}";

    private static readonly TopicNeeds Read = new(AclOperation.Read);
    public static readonly ApiParameter ValueBytes = new(
        "value_bytes",
        "query",
        "Bytes to return of each key and value: 0 to 4096 (the default)."
    );

    public static void AddRecordRoutes(this IServiceCollection services)
    {
        services.TryAddSingleton<PartitionAppenders>();
        services.AddSingleton<RecordPageResource>();
        services.AddSingleton<RecordStreamResource>();
        services.AddSingleton<RecordImportResource>();
        services.AddSingleton<RecordDeletionResource>();
        services.AddSingleton<ProduceResource>();
        services.AddSingleton<ProduceBatchResource>();
        services.AddSingleton<RangeReader>();
        services.AddSingleton<ScanLimit>();
        services.AddSingleton<RecordScans>();
        services.AddKeyRoutes();
    }

    public static void MapRecordRoutes(this IEndpointRouteBuilder routes)
    {
        MapReading(routes);
        MapImport(routes);
        MapBrowsing(routes);
        MapSearch(routes);
        routes.MapKeyRoutes();
        MapProduce(routes);
    }

    private static void MapReading(IEndpointRouteBuilder routes)
    {
        RecordPageResource pages = routes.ServiceProvider.GetRequiredService<RecordPageResource>();
        RecordStreamResource streams = routes.ServiceProvider.GetRequiredService<RecordStreamResource>();
        routes.Map(
            "GET",
            "/v1/topics/{topic}/partitions/{partition}/records",
            pages.GetAsync,
            Tag,
            "Read a page of records",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("offset", "query", "Start offset: a number, 'earliest' (default) or 'latest'."),
            new ApiParameter("max_bytes", "query", "Approximate limit: 1 to 16777216, default 1048576. At least one batch is read."),
            new ApiParameter("max_wait_ms", "query", "Time to wait for records: 0 (default) to 30000."),
            ExpectedTopicId.Parameter,
            ReadIsolation.Parameter,
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            new ApiAnswer(StatusCodes.Status200OK, Json, "records, next_offset, high_watermark, last_stable_offset, topic_id.")
        );
        routes.MapModel(
            "DELETE",
            "/v1/topics/{topic}/partitions/{partition}/records",
            routes.ServiceProvider.GetRequiredService<RecordDeletionResource>().DeleteAsync,
            Tag,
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
            Tag,
            "Stream a topic as server-sent events",
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("from", "query", "'latest' (default) or 'earliest'."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            ExpectedTopicId.Parameter,
            ReadIsolation.Parameter,
            ReusedOffsets.Parameter,
            new ApiParameter("Last-Event-ID", "header", "The event id to resume after."),
            events
        );
        routes.Map(
            "POST",
            "/v1/topics/{topic}/records:stream",
            streams.GetAsync,
            Tag,
            "Resume a stream whose position is too long for a header (more than about 10,000 partitions)",
            new ChangesNothing(),
            new TopicNeeds(AclOperation.Read),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            ExpectedTopicId.Parameter,
            ReadIsolation.Parameter,
            ReusedOffsets.Parameter,
            new ApiBody(["text/plain"], "The event id to resume after."),
            events
        );
    }

    private static void MapImport(IEndpointRouteBuilder routes)
    {
        RecordImportResource imports = routes.ServiceProvider.GetRequiredService<RecordImportResource>();
        var lines = new ApiBody(
            ["text/plain", "application/x-ndjson", "text/csv", "application/octet-stream"],
            "One record per line: "
                + "the line itself, or with application/x-ndjson an object with key, value, headers, timestamp and partition."
        );
        var key = new ApiParameter("key", "query", "With text/csv: the key column. It implies header=present.");
        var resume = new ApiParameter(
            "resume",
            "query",
            "The resume token of a failed import. Resend the whole file; imported lines are skipped."
        );
        var keySchema = new ApiParameter("key_schema", "query", "Encode JSON keys with this schema id, or 'latest'.");
        var valueSchema = new ApiParameter("value_schema", "query", "Encode JSON values with this schema id, or 'latest'.");
        var imported = new ApiAnswer(StatusCodes.Status200OK, Json, "The committed record count and offsets by partition.");
        foreach (string method in (string[])["PUT", "POST"])
        {
            routes.Map(
                method,
                "/v1/topics/{topic}/records:import",
                imports.PutAsync,
                Tag,
                "Import a file, one record per line",
                key,
                resume,
                keySchema,
                valueSchema,
                RecordFormats.KeyParameter,
                RecordFormats.ValueParameter,
                new ApiParameter("key_message", "query", "The Protobuf message of keys. Default: the schema's first."),
                new ApiParameter("value_message", "query", "The Protobuf message of values."),
                new ApiParameter("partition", "query", "The partition of all records."),
                lines,
                imported,
                RequestLimits.StreamedBody.Instance,
                new TopicNeeds(AclOperation.Write)
            );
        }
    }

    private static void MapBrowsing(IEndpointRouteBuilder routes)
    {
        routes.MapQuery(
            "/v1/topics/{topic}/records",
            context => context.Create<RecordListResource>().GetAsync(context),
            Tag,
            "List the records of all partitions by time",
            Read,
            new ApiParameter("order", "query", "newest (the default) or oldest first."),
            new ApiParameter("at", "query", "The time to start at, in milliseconds since 1970."),
            new ApiParameter("partition", "query", "Only this partition."),
            new ApiParameter("cursor", "query", "'next' of the previous page, with the same order and partition."),
            new ApiParameter("limit", "query", "The page size: 1 to 1000, default 50."),
            new ApiParameter("offset", "query", "The offset to start at in each partition."),
            ReadIsolation.Parameter,
            ValueBytes,
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter
        );
        routes.MapQuery(
            Record,
            context => context.Create<RecordResource>().GetAsync(context),
            Tag,
            "Get the beginning of a record, and the offsets of its groups",
            Read,
            new ApiParameter(ValueBytes.Name, "query", "Bytes to return of the key and value: 0 to 1048576, default 4096."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter
        );
        routes.Map(
            "GET",
            $"{Record}/value",
            context => context.Create<RecordResource>().GetValueAsync(context),
            Tag,
            "Download a record's value",
            Read,
            ReadIsolation.Parameter,
            new ApiParameter("Range", "header", "One range of bytes."),
            new ApiAnswer(StatusCodes.Status200OK, "application/octet-stream", "The value; empty if it is null. A range gets status 206.")
        );
    }

    private static void MapSearch(IEndpointRouteBuilder routes)
    {
        routes.Map(
            "GET",
            "/v1/records:search",
            context => context.Create<RecordSearchResource>().GetAsync(context),
            Tag,
            "Search inside records",
            [
                new CallerNeeded(),
                RecordTransfer.Out,
                .. RecordScans.Parameters,
                ReadIsolation.Parameter,
                new ApiParameter("cursor", "query", "'next' of a progress event, to continue with the same conditions."),
                new ApiParameter("limit", "query", "Stop after this many hits; default 500."),
                new ApiParameter("order", "query", "oldest (the default), partition by partition; or newest first, in one topic."),
                ValueBytes,
                RecordDecoder.Parameter,
                new ApiAnswer(
                    StatusCodes.Status200OK,
                    "text/event-stream",
                    "'hit' and 'progress' events. Ends with 'progress', followed by 'problem' if the search failed."
                ),
            ]
        );
        routes.Map(
            "GET",
            "/v1/records:export",
            context => context.Create<RecordExportResource>().GetAsync(context),
            Tag,
            "Download the matching records",
            [
                new CallerNeeded(),
                RecordTransfer.Out,
                .. RecordScans.Parameters,
                ReadIsolation.Parameter,
                new ApiParameter("format", "query", "ndjson (the default), which records:import accepts, or csv."),
                RecordDecoder.Parameter,
                new ApiAnswer(
                    StatusCodes.Status200OK,
                    "application/x-ndjson",
                    "One record per line. In CSV, text that looks like a formula gets a leading apostrophe."
                ),
            ]
        );
        routes.Map(
            "POST",
            "/v1/records:copy",
            context => context.Create<RecordCopyResource>().PostAsync(context),
            Tag,
            "Copy the matching committed records to a topic",
            [
                new CallerNeeded(),
                RecordTransfer.In,
                .. RecordScans.Parameters,
                new ApiParameter("target", "query", "An existing topic, which can be the source. Required, as is topic."),
                new ApiAnswer(StatusCodes.Status200OK, "application/json", "All copies are committed.") { Model = typeof(CopyResult) },
            ]
        );
    }

    private static void MapProduce(IEndpointRouteBuilder routes)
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
}
