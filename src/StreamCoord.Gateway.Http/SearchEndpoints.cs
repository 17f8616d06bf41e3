using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Queries;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Gateway.Http.SchemaRecords;
using StreamCoord.Gateway.Http.Search;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>The routes that browse, search, export and copy records.</summary>
internal static class SearchEndpoints
{
    private const string Tag = "Records";
    private const string Record = "/v1/topics/{topic}/partitions/{partition}/records/{offset}";

    private static readonly TopicNeeds Read = new(AclOperation.Read);
    private static readonly ApiParameter ValueBytes = new(
        "value_bytes",
        "query",
        "Bytes to return of each key and value: 0 to 4096 (the default)."
    );

    public static void AddSearch(this IServiceCollection services) =>
        services.AddSingleton<RangeReader>().AddSingleton<ScanLimit>().AddSingleton<RecordScans>();

    public static void MapSearch(this IEndpointRouteBuilder routes)
    {
        MapBrowsing(routes);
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
                new ApiParameter("cursor", "query", "'next' of a progress event, to continue with the same conditions."),
                new ApiParameter("limit", "query", "Stop after this many hits; default 500."),
                ValueBytes,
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
            ValueBytes
        );
        routes.MapQuery(
            Record,
            context => context.Create<RecordResource>().GetAsync(context),
            Tag,
            "Get the first 4 KiB of a record, and the offsets of its groups",
            Read
        );
        routes.Map(
            "GET",
            $"{Record}/value",
            context => context.Create<RecordResource>().GetValueAsync(context),
            Tag,
            "Download a record's value",
            Read,
            new ApiParameter("Range", "header", "One range of bytes."),
            new ApiAnswer(StatusCodes.Status200OK, "application/octet-stream", "The value; empty if it is null. A range gets status 206.")
        );
    }
}
