using System.Text;
using System.Text.Json;
using Microsoft.Net.Http.Headers;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Reads the value and the history of a key. Thread-safe.</summary>
internal sealed class KeyResource(TopicAccess access, KeyLookup lookup, RequestMemory memory, TimeProvider time)
{
    private const int LimitMax = 1_000;

    public async Task GetAsync(HttpContext context)
    {
        string topic = access.Readable(context);
        IList<EntityTagHeaderValue> known = KeyTag.ParseList(context.Request.Headers.IfNoneMatch);
        TopicDecoder? decoder = TopicDecoder.IfRequested(context, topic);
        long? atMs = RequestParameters.OptionalTime(context, "at");
        int? partition = RequestParameters.OptionalPartition(context);
        byte[] key = await lookup.KeyOfAsync(context, topic);
        ConsumedRecord? found =
            atMs is null ? await lookup.ReadLatestAsync(topic, key, partition, context.RequestAborted)
            : (await lookup.ReadPageAsync(topic, KeyQuery.Latest(key, atMs), partition, context.RequestAborted)).Records is [var then]
                ? then
            : null;
        if (found is not { Value: not null } record)
        {
            throw new RequestException(Missing(topic, partition, found, atMs is not null));
        }
        var tag = KeyTag.Of(record);
        context.Response.Headers.ETag = tag.ToString();
        context.Response.Headers.CacheControl = "private, no-cache";
        if (tag.IsIn(known))
        {
            context.Response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }
        await SendAsync(context, [record], decoder);
    }

    public async Task GetHistoryAsync(HttpContext context)
    {
        string topic = access.Readable(context);
        TopicDecoder? decoder = TopicDecoder.IfRequested(context, topic);
        KeyPage page = await ReadPageAsync(context, topic, await lookup.KeyOfAsync(context, topic));
        await SendAsync(context, page.Records, decoder, page);
    }

    public async Task<KeyPreviews> PreviewAsync(HttpContext context)
    {
        string topic = access.Readable(context);
        int bytesMax = Previews.BytesMaxOf(context);
        var decoder = new RecordDecoder(context);
        string text = RequestParameters.Query(context, "key")
            ?? throw new RequestException(GatewayErrors.InvalidRequest("Specify the parameter key."));
        KeyPage page = await ReadPageAsync(context, topic, await lookup.KeyOfAsync(context, topic, Encoding.UTF8.GetBytes(text)));
        List<RecordPreview> previews = [];
        foreach (ConsumedRecord record in page.Records)
        {
            await decoder.PrepareAsync(topic, record.AsSlice());
            previews.Add(Previews.Of(record.Partition, record.AsSlice(), bytesMax, decoder));
        }
        return new KeyPreviews(previews, page.Resume?.Value);
    }

    private static GatewayError Missing(string topic, int? partition, ConsumedRecord? tombstone, bool isAtTime)
    {
        string place = partition is null ? $"topic '{topic}'" : $"partition {partition} of topic '{topic}'";
        string detail = $"The key has no value in {place}{(isAtTime ? " at that time" : "")}.";
        var error = new GatewayError(StatusCodes.Status404NotFound, "KEY_NOT_FOUND", StatusCodes.Status404NotFound, detail);
        return tombstone is { } last
            ? KeyTag.Of(last).AddTo(error with { Detail = $"{detail} It was deleted at offset {last.Offset}." })
            : error;
    }

    private Task<KeyPage> ReadPageAsync(HttpContext context, string topic, byte[] key)
    {
        var query = new KeyQuery(key)
        {
            IsNewestFirst = RequestParameters.Choice(context, "order", "oldest", "newest") == "newest",
            From = RequestParameters.OptionalNumber(context, "offset") is { } offset ? new Offset(offset) : null,
            AtMs = RequestParameters.OptionalTime(context, "at"),
            RecordsMax = RequestParameters.Number(context, "limit", 100, 1, LimitMax),
        };
        return lookup.ReadPageAsync(topic, query, RequestParameters.OptionalPartition(context), context.RequestAborted);
    }

    // Sends the records as a page, or else the only one by itself.
    private async Task SendAsync(HttpContext context, IReadOnlyList<ConsumedRecord> records, TopicDecoder? decoder, KeyPage? page = null)
    {
        long sizeBytes = records.Sum(record => (long)record.AsSlice().SizeBytes);
        memory.Take(sizeBytes);
        try
        {
            foreach (ConsumedRecord record in records)
            {
                await (decoder?.Records.PrepareAsync(decoder.Topic, record.AsSlice()) ?? Task.CompletedTask);
            }
            context.Response.ContentType = "application/json";
            await WriteAsync(context, records, decoder, page);
        }
        finally
        {
            memory.Return(sizeBytes);
        }
    }

    private async Task WriteAsync(HttpContext context, IReadOnlyList<ConsumedRecord> records, TopicDecoder? decoder, KeyPage? page)
    {
        await using var writer = new Utf8JsonWriter(context.Response.BodyWriter, JsonReply.WriterOptions);
        long sentBytes = 0;
        if (page is not null)
        {
            writer.WriteStartObject();
            writer.WriteStartArray("records");
        }
        foreach (ConsumedRecord record in records)
        {
            await RecordJson.WriteAsync(
                writer,
                record.Partition.Partition,
                record.AsSlice(),
                SendIfLargeAsync,
                record.Partition.Topic,
                decoder
            );
            await SendIfLargeAsync();
        }
        if (page is not null)
        {
            writer.WriteEndArray();
            writer.WritePropertyName("next_offset");
            writer.WriteRawValue(page.Resume?.ToString() ?? "null");
            writer.WriteEndObject();
        }
        await writer.FlushAsync(context.RequestAborted);
        if (sentBytes == 0)
        {
            // A chunked response would need a second write for its end.
            context.Response.ContentLength = writer.BytesCommitted;
        }
        await memory.SendAsync(context.Response.BodyWriter, time, context.RequestAborted);

        async ValueTask SendIfLargeAsync()
        {
            if (writer.BytesCommitted + writer.BytesPending - sentBytes >= RequestMemory.UncountedBytes)
            {
                await writer.FlushAsync(context.RequestAborted);
                sentBytes = writer.BytesCommitted;
                await memory.SendAsync(context.Response.BodyWriter, time, context.RequestAborted);
            }
        }
    }
}
