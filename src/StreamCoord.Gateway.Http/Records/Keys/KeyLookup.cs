using System.Text;
using StreamCoord.Client;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Reads by key for requests. It retries briefly, and then throws <see cref="RequestException"/>. Thread-safe.</summary>
internal sealed class KeyLookup(IGrainFactory grains, TimeProvider time)
{
    /// <summary>How long retriable errors are retried: the time that a leader failover takes.</summary>
    public const int PatienceMs = 5_000;

    private readonly KeyFinder _finder = new(grains, new StreamCoordClientOptions { RetryTimeoutMs = PatienceMs }, time);

    /// <summary>Returns the key in the path, encoded as the request's parameters say.</summary>
    public static Task<byte[]> KeyOfAsync(HttpContext context, string topic)
    {
        string text = (string)context.Request.RouteValues["key"]!;
        byte[] bytes = text.Contains('%', StringComparison.Ordinal)
            ? RequestTarget.SegmentBytes(context, "key")
            : Encoding.UTF8.GetBytes(text);
        return EncodeAsync(context, topic, bytes, isKey: true);
    }

    /// <summary>Converts a key or value with the format or schema that the request names, if any.</summary>
    public static async Task<byte[]> EncodeAsync(HttpContext context, string topic, byte[] text, bool isKey)
    {
        try
        {
            return (await PartEncoder.OfAsync(context, topic, isKey))?.Encode(text) ?? text;
        }
        catch (LineException invalid)
        {
            throw new RequestException(invalid.Error);
        }
    }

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

    private static async Task<T> TranslateAsync<T>(Task<T> read)
    {
        try
        {
            return await read;
        }
        catch (AmbiguousKeyException several)
        {
            throw new RequestException(
                new GatewayError(StatusCodes.Status409Conflict, "AMBIGUOUS_KEY", StatusCodes.Status409Conflict, DetailOf(several))
                {
                    Partitions = several.Partitions,
                }
            );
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
