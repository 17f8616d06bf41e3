using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The routes that read and write a topic by key.</summary>
internal static class KeyRoutes
{
    private const string Json = "application/json";
    private const string Tag = "Keys";
    private const string Key = "/v1/topics/{topic}/keys/{key}";

    private static readonly TopicNeeds Read = new(AclOperation.Read);
    private static readonly ApiParameter[] Locating =
    [
        new("partition", ParameterKind.Number, "The key's partition. Default: all partitions are asked."),
        new("key_format", ParameterKind.Text, "The format in which the key is given, such as hex or int64. Default: its bytes."),
        new("key_schema", ParameterKind.Text, "Encode the key, which is JSON, with this schema id or 'latest'."),
        new("key_message", ParameterKind.Text, "The Protobuf message of the key. Default: the schema's first."),
    ];
    private static readonly ApiParameter[] Reading =
    [
        .. Locating,
        new("at", ParameterKind.Number, "Ignore records with a later timestamp, in milliseconds since 1970."),
        RecordDecoder.Parameter,
        RecordFormats.ValueParameter,
    ];
    private static readonly ApiParameter[] Paging =
    [
        .. Reading,
        new("order", ParameterKind.Text, "oldest (the default) or newest first."),
        new("offset", ParameterKind.Number, "The offset to start at, such as next_offset of the previous page."),
        new("limit", ParameterKind.Number, "The page size: 1 to 1000, default 100. A page also ends after about 1 MiB."),
    ];
    private static readonly object[] Writing =
    [
        .. Locating,
        new TopicNeeds(AclOperation.Write),
        new ApiParameter("header", ParameterKind.Texts, "A record header as name=value. Can be repeated."),
        new ApiParameter(
            "If-Match",
            ParameterKind.Header,
            "Write only if the key's last record has this ETag, or with * if the key has a value."
        ),
        new ApiParameter("If-None-Match", ParameterKind.Header, "With *, write only if the key has no value."),
        new ApiAnswer(StatusCodes.Status200OK, Json, "The record is committed."),
    ];

    public static void AddKeyRoutes(this IServiceCollection services)
    {
        services.AddSingleton<KeyLookup>();
        services.AddSingleton<KeyResource>();
        services.AddSingleton<KeyWriteResource>();
        services.AddSingleton<KeyIndexResource>();
    }

    public static void MapKeyRoutes(this IEndpointRouteBuilder routes)
    {
        MapReading(routes, routes.ServiceProvider.GetRequiredService<KeyResource>());
        KeyWriteResource writes = routes.ServiceProvider.GetRequiredService<KeyWriteResource>();
        routes.MapModel(
            "PUT",
            Key,
            writes.WriteAsync,
            Tag,
            "Write a key's value",
            [
                .. Writing,
                new ApiParameter("value_format", ParameterKind.Text, "The format in which the value is given. Default: its bytes."),
                new ApiParameter("value_schema", ParameterKind.Text, "Encode the value, which is JSON, with this schema id or 'latest'."),
                new ApiParameter("value_message", ParameterKind.Text, "The Protobuf message of the value."),
                new ApiBody(["application/octet-stream"], "The value. Any content type is accepted."),
            ]
        );
        routes.MapModel("DELETE", Key, writes.WriteAsync, Tag, "Write a tombstone for a key", Writing);
        routes.MapQuery(
            "/v1/topics/{topic}/key-index",
            routes.ServiceProvider.GetRequiredService<KeyIndexResource>().GetAsync,
            Tag,
            "Get the state of the key index: off, ready, building, failed or unknown",
            new TopicNeeds(AclOperation.Describe)
        );
    }

    private static void MapReading(IEndpointRouteBuilder routes, KeyResource keys)
    {
        routes.Map(
            "GET",
            Key,
            keys.GetAsync,
            Tag,
            "Get a key's latest value, or its value at a time",
            [
                Read,
                .. Reading,
                new ApiParameter("If-None-Match", ParameterKind.Header, "Respond with 304 if the record has one of these ETags."),
                new ApiAnswer(StatusCodes.Status200OK, Json, "The whole record, and its ETag.").Of<WholeRecord>(),
            ]
        );
        routes.Map(
            "GET",
            $"{Key}/history",
            keys.GetHistoryAsync,
            Tag,
            "Read a page of a key's records, including tombstones",
            [
                Read,
                .. Paging,
                new ApiAnswer(
                    StatusCodes.Status200OK,
                    Json,
                    "records, and next_offset, which is null after the last page."
                ).Of<KeyHistory>(),
            ]
        );
        routes.MapQuery(
            "/v1/topics/{topic}/keys:preview",
            keys.PreviewAsync,
            Tag,
            "List the beginnings of a key's records",
            [Read, new ApiParameter("key", ParameterKind.Text, "The key. Required."), .. Paging, RecordRoutes.ValueBytes]
        );
    }
}
