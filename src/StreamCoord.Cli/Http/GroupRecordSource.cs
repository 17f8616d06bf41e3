using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Http;

/// <summary>
/// Reads records as a group member through the gateway's v2 consumer API. Commits a batch only when the caller asks for the record
/// after it. So a caller that fails commits nothing of its batch, whose earlier records may be unread in a closed pipe.
/// </summary>
internal static class GroupRecordSource
{
    private const string BinaryRecords = "application/vnd.kafka.binary.v2+json";

    /// <summary>Joins the group and reads until it is cancelled or has yielded <paramref name="left"/> records.</summary>
    public static async IAsyncEnumerable<JsonNode> ReadAsync(
        Invocation call,
        RecordSourceOptions options,
        string group,
        long left,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var settings = new CreateConsumerBody(AutoOffsetReset: options.From, AutoCommitEnable: JsonElement.Parse("false"));
        V2Consumer instance = await call.Gateway.SendAsync(V2Api.CreateConsumer(group), ApiClient.Json(settings), stop);
        var consumer = new V2ConsumerApi(instance.BaseUri);
        try
        {
            await call.Gateway.SendAsync(consumer.Subscribe(), ApiClient.Json(new SubscriptionBody(options.Topics)), stop);
            while (left > 0)
            {
                HttpRequestMessage request = consumer.Records(options.Decoding).ToRequest();
                request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(BinaryRecords));
                // Records beyond the limit are left for the next consumer.
                JsonNode[] batch = [.. (await call.Gateway.SendAsync(request, stop))!.AsArray().Take(int.CreateSaturating(left))!];
                foreach (JsonNode record in batch)
                {
                    yield return FromVersion2(record);
                }
                await CommitAsync(call, consumer, batch);
                left -= batch.Length;
            }
        }
        finally
        {
            await call.Gateway.SendAsync(consumer.Close(), CancellationToken.None);
        }
    }

    // Ctrl-C does not cancel it, because the records have been printed.
    private static async Task CommitAsync(Invocation call, V2ConsumerApi consumer, JsonNode[] batch)
    {
        OffsetBody[] partitions =
        [
            .. from record in batch
            group (long)record["offset"]! by (Topic: (string)record["topic"]!, Index: (int)record["partition"]!) into partition
            select new OffsetBody(partition.Key.Topic, partition.Key.Index, partition.Last()),
        ];
        if (partitions.Length > 0)
        {
            await call.Gateway.SendAsync(consumer.Commit(), ApiClient.Json(new OffsetsBody(partitions)), CancellationToken.None);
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
}
