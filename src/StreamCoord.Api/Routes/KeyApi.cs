using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>The records of one key.</summary>
internal static class KeyApi
{
    public static ApiRoute Read(string topic, string key, Decoding decoding, int? partition = null, string? at = null) =>
        new(Get, $"/v1/topics/{topic}/keys/{key}", [.. decoding.Parameters, ("partition", partition), ("at", at)]);

    public static ApiRoute History(string topic, string key, Decoding decoding, RecordWindow window, string? keySchema = null) =>
        new(Get, $"/v1/topics/{topic}/keys/{key}/history", [.. decoding.Parameters, .. window.Parameters, ("key_schema", keySchema)]);

    public static ApiRoute<KeyPreviews> Preview(string topic, Decoding decoding, int valueBytes, RecordWindow window, string? key = null) =>
        new(
            Get,
            $"/v1/topics/{topic}/keys:preview",
            [.. decoding.Parameters, ("value_bytes", valueBytes), .. window.Parameters, ("key", key)]
        );

    public static ApiRoute<KeyWrite> Write(
        string topic,
        string key,
        PartEncoding ofKey,
        PartEncoding ofValue,
        string[] headers,
        string? partition = null
    ) =>
        new(
            Put,
            $"/v1/topics/{topic}/keys/{key}",
            [.. ofKey.ParametersOf("key"), .. ofValue.ParametersOf("value"), ("header", headers), ("partition", partition)]
        );

    public static ApiRoute<KeyWrite> Remove(string topic, string key, PartEncoding ofKey, string[] headers, string? partition = null) =>
        new(Delete, $"/v1/topics/{topic}/keys/{key}", [.. ofKey.ParametersOf("key"), ("header", headers), ("partition", partition)]);

    public static ApiRoute<KeyIndexSummary> Index(string topic) => new(Get, $"/v1/topics/{topic}/key-index");
}
