using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Reading, searching and writing records.</summary>
internal static class RecordApi
{
    public static ApiRoute<RecordList> List(string topic, Decoding decoding, int valueBytes, RecordWindow window, string? cursor = null) =>
        new(
            Get,
            $"/v1/topics/{topic}/records",
            [.. decoding.Parameters, ("value_bytes", valueBytes), .. window.Parameters, ("cursor", cursor)]
        );

    public static ApiRoute Fetch(
        string topic,
        int partition,
        long offset,
        int? maxBytes = null,
        int? maxWaitMs = null,
        string? topicId = null,
        Decoding? decoding = null,
        string? isolation = null
    ) =>
        new(
            Get,
            $"/v1/topics/{topic}/partitions/{partition}/records",
            [
                ("offset", offset),
                ("max_bytes", maxBytes),
                ("max_wait_ms", maxWaitMs),
                ("topic_id", topicId),
                ("isolation", isolation),
                .. decoding?.Parameters ?? [],
            ]
        );

    public static ApiRoute<RecordDetail> Describe(string topic, long partition, long offset, Decoding decoding, int valueBytes) =>
        new(Get, $"/v1/topics/{topic}/partitions/{partition}/records/{offset}", [.. decoding.Parameters, ("value_bytes", valueBytes)]);

    public static ApiRoute Value(string topic, long partition, long offset, string? isolation = null) =>
        new(Get, $"/v1/topics/{topic}/partitions/{partition}/records/{offset}/value", ("isolation", isolation));

    public static ApiRoute Stream(string topic, string from, Decoding decoding, string? isolation = null) =>
        new(Get, $"/v1/topics/{topic}/records:stream", [("from", from), ("isolation", isolation), .. decoding.Parameters]);

    public static ApiRoute StreamFromPosition(string topic, Decoding decoding, string? isolation = null) =>
        new(Post, $"/v1/topics/{topic}/records:stream", [("after_loss", "continue"), ("isolation", isolation), .. decoding.Parameters]);

    public static ApiRoute Search(
        RecordSelection selection,
        int limit,
        string? order = null,
        string? decode = null,
        int? valueBytes = null,
        string? cursor = null
    ) =>
        new(
            Get,
            "/v1/records:search",
            [
                .. selection.Parameters,
                ("limit", limit),
                ("order", order),
                ("decode", decode),
                ("value_bytes", valueBytes),
                ("cursor", cursor),
            ]
        );

    public static ApiRoute Export(RecordSelection selection, string format, string? decode = null) =>
        new(Get, "/v1/records:export", [.. selection.Parameters, ("format", format), ("decode", decode)]);

    public static ApiRoute<CopyResult> Copy(RecordSelection selection, string target) =>
        new(Post, "/v1/records:copy", [.. (selection with { Isolation = null }).Parameters, ("target", target)]);

    public static ApiRoute<ImportResult> Import(string topic, ImportOptions? options = null) =>
        new(Post, $"/v1/topics/{topic}/records:import", options?.Parameters ?? []);

    public static ApiRoute<TopicPushResult> Push(string topic) => new(Post, $"/v1/topics/{topic}/records:push");

    public static ApiRoute<PartitionStart> Trim(string topic, int partition, long? before = null) =>
        new(Delete, $"/v1/topics/{topic}/partitions/{partition}/records", ("before", before));
}
