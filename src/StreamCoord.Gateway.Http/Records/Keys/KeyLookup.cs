using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Schemas.Payloads;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Reads by key for requests. It retries briefly, and then throws <see cref="RequestException"/>. Thread-safe.</summary>
internal sealed class KeyLookup(IGrainFactory grains, ILoggerFactory logging, TimeProvider time)
{
    /// <summary>How long retriable errors are retried: the time that a leader failover takes.</summary>
    public const int PatienceMs = 5_000;

    private readonly KeyFinder _finder = new StreamCoordClient(grains, new() { RetryTimeoutMs = PatienceMs }, logging, time).Keys;

    /// <summary>Returns the key in the path, encoded as the request's parameters say.</summary>
    public Task<byte[]> KeyOfAsync(HttpContext context, string topic)
    {
        string text = (string)context.Request.RouteValues["key"]!;
        byte[] bytes = text.Contains('%', StringComparison.Ordinal)
            ? RequestTarget.SegmentBytes(context, "key")
            : Encoding.UTF8.GetBytes(text);
        return KeyOfAsync(context, topic, bytes);
    }

    /// <summary>
    /// Converts a key with the format or schema that the request names, if any. A key's bytes include its schema's id. So unless the
    /// request names an id, a key that the topic has under an earlier version keeps those bytes.
    /// </summary>
    public async Task<byte[]> KeyOfAsync(HttpContext context, string topic, byte[] text)
    {
        PartEncoder? encoder = await PartEncoder.OfAsync(context, topic, isKey: true);
        byte[] key = Encode(encoder, text);
        if (encoder is null || EarlierKeys.Of(context, encoder, text, key) is not [_, ..] earlier)
        {
            return key;
        }
        int? partition = RequestParameters.OptionalPartition(context);
        List<ConsumedRecord> found = [];
        foreach (byte[] candidate in earlier.Prepend(key))
        {
            found.AddRange(await ReadLatestAsync(topic, candidate, partition, context.RequestAborted) is { } last ? [last] : []);
        }
        List<ConsumedRecord> live = found.FindAll(record => record.Value is not null);
        if (live.Count > 1)
        {
            string ids = string.Join(" and ", live.Select(record => SchemaId.Read(record.Key!.Value.Span)));
            RequestException.Throw(
                Ambiguous(
                    $"The key has values under the schemas {ids} in topic '{topic}'. Name one id in key_schema, and delete the others."
                )
            );
        }
        return found.Count == 0 ? key : found.MaxBy(record => (record.Value is not null, record.TimestampMs)).Key!.Value.ToArray();
    }

    /// <summary>Converts a value with the format or schema that the request names, if any.</summary>
    public static async Task<byte[]> EncodeValueAsync(HttpContext context, string topic, byte[] text) =>
        Encode(await PartEncoder.OfAsync(context, topic, isKey: false), text);

    /// <summary>Returns a key's last record, which may be a tombstone. Without a partition, it asks all of them.</summary>
    public Task<ConsumedRecord?> ReadLatestAsync(string topic, byte[] key, int? partition, CancellationToken stop) =>
        TranslateAsync(_finder.ReadLatestAsync(topic, key, partition, stop));

    /// <summary>Returns the first records that a query selects. Without a partition, it asks all of them.</summary>
    public async Task<KeyPage> ReadPageAsync(string topic, KeyQuery query, int? partition, CancellationToken stop)
    {
        if (partition is null)
        {
            if (await TranslateAsync(_finder.ReadLatestAsync(topic, query.Key, null, stop)) is not { } last)
            {
                return new KeyPage([], null);
            }
            partition = last.Partition.Partition;
        }
        return await TranslateAsync(_finder.ReadPageAsync(new TopicPartition(topic, partition.Value), query, stop));
    }

    private static byte[] Encode(PartEncoder? encoder, byte[] text)
    {
        try
        {
            return encoder?.Encode(text) ?? text;
        }
        catch (LineException invalid)
        {
            throw new RequestException(invalid.Error);
        }
    }

    private static GatewayError Ambiguous(string detail) =>
        new(StatusCodes.Status409Conflict, "AMBIGUOUS_KEY", StatusCodes.Status409Conflict, detail);

    private static async Task<T> TranslateAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (AmbiguousKeyException several)
        {
            throw new RequestException(Ambiguous(DetailOf(several)).With(problem => problem with { Partitions = several.Partitions }));
        }
        catch (StreamCoordException failure)
        {
            throw new RequestException(GatewayErrors.Of(failure.Code, DetailOf(failure)));
        }
    }

    // A problem document has the code in its own field.
    private static string DetailOf(StreamCoordException failure) =>
        failure.Message.Replace($" ({failure.Code.WireName()})", "", StringComparison.Ordinal);
}
