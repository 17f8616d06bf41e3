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
        ParameterKind.Number,
        "Bytes to return of each key and value: 0 to 4096 (the default)."
    );

    public static void AddRecordRoutes(this IServiceCollection services)
    {
        services.TryAddSingleton<PartitionAppenders>();
        services.AddSingleton<RecordPageResource>();
        services.AddSingleton<RecordStreamResource>();
        services.AddSingleton<RecordImportResource>();
        services.AddSingleton<RecordDeletionResource>();
        services.AddSingleton<RecordWriteResource>();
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
            new ApiParameter("offset", ParameterKind.Text, "Start offset: a number, 'earliest' (default) or 'latest'."),
            new ApiParameter(
                "max_bytes",
                ParameterKind.Number,
                "Approximate limit: 1 to 16777216, default 1048576. At least one batch is read."
            ),
            new ApiParameter("max_wait_ms", ParameterKind.Number, "Time to wait for records: 0 (default) to 30000."),
            ExpectedTopicId.Parameter,
            ReadIsolation.Parameter,
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            new ApiAnswer(
                StatusCodes.Status200OK,
                Json,
                $"The page. With `Accept: {BatchPages.MediaType}`, its committed record batches as Kafka has them. They can contain "
                    + $"offsets before `offset`, and from `{BatchPages.NextOffsetHeader}` on, which you must skip."
            ).Of<PartitionRecords>()
        );
        routes.MapModel(
            "DELETE",
            "/v1/topics/{topic}/partitions/{partition}/records",
            routes.ServiceProvider.GetRequiredService<RecordDeletionResource>().DeleteAsync,
            Tag,
            "Delete the oldest records of a partition",
            new TopicNeeds(AclOperation.Delete),
            new ApiParameter("before", ParameterKind.Number, "The first offset to keep. Required.")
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
            new ApiParameter("from", ParameterKind.Text, "'latest' (default) or 'earliest'."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
            ExpectedTopicId.Parameter,
            ReadIsolation.Parameter,
            ReusedOffsets.Parameter,
            new ApiParameter("Last-Event-ID", ParameterKind.Header, "The event id to resume after."),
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
        var key = new ApiParameter("key", ParameterKind.Text, "With text/csv: the key column. It implies header=present.");
        var resume = new ApiParameter(
            "resume",
            ParameterKind.Text,
            "The resume token of a failed import. Resend the whole file; imported lines are skipped."
        );
        var keySchema = new ApiParameter("key_schema", ParameterKind.Text, "Encode JSON keys with this schema id, or 'latest'.");
        var valueSchema = new ApiParameter("value_schema", ParameterKind.Text, "Encode JSON values with this schema id, or 'latest'.");
        var imported = new ApiAnswer(
            StatusCodes.Status200OK,
            Json,
            "The committed record count and offsets by partition."
        ).Of<ImportResult>();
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
                new ApiParameter("key_message", ParameterKind.Text, "The Protobuf message of keys. Default: the schema's first."),
                new ApiParameter("value_message", ParameterKind.Text, "The Protobuf message of values."),
                new ApiParameter("partition", ParameterKind.Number, "The partition of all records."),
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
            new ApiParameter("order", ParameterKind.Text, "newest (the default) or oldest first."),
            new ApiParameter("at", ParameterKind.Number, "The time to start at, in milliseconds since 1970."),
            new ApiParameter("partition", ParameterKind.Number, "Only this partition."),
            new ApiParameter("cursor", ParameterKind.Text, "'next' of the previous page, with the same order and partition."),
            new ApiParameter("limit", ParameterKind.Number, "The page size: 1 to 1000, default 50."),
            new ApiParameter("offset", ParameterKind.Number, "The offset to start at in each partition."),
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
            new ApiParameter(ValueBytes.Name, ParameterKind.Number, "Bytes to return of the key and value: 0 to 1048576, default 4096."),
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
            new ApiParameter("Range", ParameterKind.Header, "One range of bytes."),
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
                new ApiParameter("cursor", ParameterKind.Text, "'next' of a progress event, to continue with the same conditions."),
                new ApiParameter("limit", ParameterKind.Number, "Stop after this many hits; default 500."),
                new ApiParameter(
                    "order",
                    ParameterKind.Text,
                    "oldest (the default), partition by partition; or newest first, in one topic."
                ),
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
                new ApiParameter("format", ParameterKind.Text, "ndjson (the default), which records:import accepts, or csv."),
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
                new ApiParameter("target", ParameterKind.Text, "An existing topic, which can be the source. Required, as is topic."),
                new ApiAnswer(StatusCodes.Status200OK, "application/json", "All copies are committed.") { Model = typeof(CopyResult) },
            ]
        );
    }

    private static void MapProduce(IEndpointRouteBuilder routes)
    {
        ProduceResource produce = routes.ServiceProvider.GetRequiredService<ProduceResource>();
        ProduceBatchResource batch = routes.ServiceProvider.GetRequiredService<ProduceBatchResource>();
        RecordWriteResource writes = routes.ServiceProvider.GetRequiredService<RecordWriteResource>();
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/records",
            writes.PostAsync,
            "Produce",
            "Produce a record",
            new TopicNeeds(AclOperation.Write),
            ApiBody.Of<RecordToProduce>("value or value_base64 is required. A null value is a tombstone."),
            new ApiAnswer(StatusCodes.Status200OK, Json, "Committed.")
        );
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/records:batch",
            writes.PostBatchAsync,
            "Produce",
            "Produce several records",
            new TopicNeeds(AclOperation.Write),
            ApiBody.Of<RecordsToProduce>(),
            new ApiAnswer(StatusCodes.Status200OK, Json, "All are committed. If only some are, the error has a code for each in results.")
        );
        routes.Map(
            "POST",
            Topic + "/records",
            produce.PostAsync,
            "Produce",
            "Produce a record, or a stream of concatenated records",
            new TopicNeeds(AclOperation.Write),
            ApiBody.Of<V3Record>("The type of a key or value is BINARY, JSON, STRING or that of a schema. Header values are base64."),
            new ApiAnswer(
                StatusCodes.Status200OK,
                Json,
                "One report per record, in order, each with an error_code; 200 is success."
            ).Of<V3Report>(),
            RequestLimits.StreamedBody.Instance
        );
        routes.MapModel(
            "POST",
            Topic + "/records:batch",
            batch.PostAsync,
            "Produce",
            "Produce several records with ids",
            new TopicNeeds(AclOperation.Write),
            ApiBody.Of<V3Batch>("Records as above, each with an id."),
            new ApiAnswer(StatusCodes.Status207MultiStatus, Json, "successes (committed entries) and failures.")
        );
    }
}
