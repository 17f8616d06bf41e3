using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace StreamCoord.Cli.Http;

/// <summary>
/// Reads records as a group member through the gateway's v2 consumer API. Commits only records that were returned to the caller.
/// </summary>
internal static class GroupRecordSource
{
    private const string BinaryRecords = "application/vnd.kafka.binary.v2+json";
    private const string Version2 = "application/vnd.kafka.v2+json";

    /// <summary>Joins the group and reads until it is cancelled.</summary>
    public static async IAsyncEnumerable<JsonNode> ReadAsync(
        Invocation call,
        RecordSourceOptions options,
        string group,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        JsonNode instance = await SendAsync(
            call,
            HttpMethod.Post,
            $"/consumers/{GatewayClient.Escape(group)}",
            new JsonObject
            {
                ["format"] = "binary",
                ["auto.offset.reset"] = options.From,
                ["auto.commit.enable"] = "false",
            },
            stop
        );
        string consumer = (string)instance["base_uri"]!;
        Dictionary<(string Topic, int Partition), JsonNode> done = [];
        try
        {
            await SendAsync(
                call,
                HttpMethod.Post,
                $"{consumer}/subscription",
                new JsonObject { ["topics"] = new JsonArray([.. options.Topics.Select(topic => JsonValue.Create(topic))]) },
                stop
            );
            while (true)
            {
                var request = new HttpRequestMessage(HttpMethod.Get, $"{consumer}/records?{options.DecodeParameter}");
                request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(BinaryRecords));
                foreach (JsonNode? record in (await call.Gateway.SendAsync(request, stop))!.AsArray())
                {
                    done[((string)record!["topic"]!, (int)record["partition"]!)] = record;
                    yield return FromVersion2(record);
                }
                await CommitAsync(call, consumer, done, stop);
            }
        }
        finally
        {
            // Commit only returned records. Those fetched beyond --max-messages are left for the next consumer.
            await CommitAsync(call, consumer, done, CancellationToken.None);
            await SendAsync(call, HttpMethod.Delete, consumer, null, CancellationToken.None);
        }
    }

    private static async Task CommitAsync(
        Invocation call,
        string consumer,
        Dictionary<(string Topic, int Partition), JsonNode> done,
        CancellationToken stop
    )
    {
        if (done.Count > 0)
        {
            JsonNode[] partitions =
            [
                .. done.Values.Select(record => new JsonObject
                {
                    ["topic"] = record["topic"]!.DeepClone(),
                    ["partition"] = record["partition"]!.DeepClone(),
                    ["offset"] = record["offset"]!.DeepClone(),
                }),
            ];
            done.Clear();
            await SendAsync(call, HttpMethod.Post, $"{consumer}/offsets", new JsonObject { ["offsets"] = new JsonArray(partitions) }, stop);
        }
    }

    private static JsonObject FromVersion2(JsonNode record)
    {
        var result = new JsonObject
        {
            ["topic"] = record["topic"]!.DeepClone(),
            ["partition"] = record["partition"]!.DeepClone(),
            ["offset"] = record["offset"]!.DeepClone(),
            ["timestamp"] = record["timestamp"]?.DeepClone(),
        };
        foreach (string member in (string[])["key", "value"])
        {
            result[$"{member}_base64"] = record[member]?.DeepClone();
            foreach (string form in new[] { $"{member}_decoded", $"{member}_readable" }.Where(name => record[name] is not null))
            {
                result[form] = record[form]!.DeepClone();
            }
            if ((string?)record[member] is { } base64 && Convert.FromBase64String(base64) is var bytes && Utf8.IsValid(bytes))
            {
                result[member] = Encoding.UTF8.GetString(bytes);
            }
        }
        return result;
    }

    private static async Task<JsonNode> SendAsync(
        Invocation call,
        HttpMethod method,
        string path,
        JsonNode? body,
        CancellationToken stop
    ) => await call.Gateway.SendAsync(method, path, body is null ? null : GatewayClient.Json(body, Version2), stop) ?? new JsonObject();
}
