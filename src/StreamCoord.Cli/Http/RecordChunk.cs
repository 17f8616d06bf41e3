using System.Globalization;
using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Records;

namespace StreamCoord.Cli.Http;

/// <summary>Records that have arrived together. The receiver disposes it.</summary>
/// <param name="Topic">Their topic, or null if each names its own.</param>
/// <param name="Data">Their JSON, in an array or one after the other, or else record batches.</param>
internal sealed record RecordChunk(string? Topic, PooledBuffer Data) : IDisposable
{
    private const int ReadBytes = 16 * 1024;
    private const int PresizedBytesMax = 2 * 1024 * 1024;

    /// <summary>Set if the data is record batches, which do not name their partition.</summary>
    public int? BatchesOf { get; init; }

    /// <summary>Only the records from this offset and before <see cref="End"/> are wanted.</summary>
    public long From { get; init; }

    public long End { get; init; } = long.MaxValue;

    public bool IsEmpty => BatchesOf is null ? !Data.WrittenSpan.Contains((byte)'{') : Data.WrittenBytes == 0;

    /// <summary>Reads a page of one partition, in either of its forms. The chunk ends where the next page starts.</summary>
    public static async Task<(RecordChunk Page, string? TopicId)> ReadPageAsync(
        HttpResponseMessage response,
        TopicPartition partition,
        CancellationToken stop
    )
    {
        if (response.Content.Headers.ContentType?.MediaType != BatchPages.MediaType)
        {
            (RecordChunk page, JsonElement others) = await ReadJsonAsync(response, partition.Topic, stop);
            string? id = others.TryGetProperty("topic_id", out JsonElement given) ? given.GetString() : null;
            return (page with { End = others.GetProperty("next_offset").GetInt64() }, id);
        }
        long next = long.Parse(response.Headers.GetValues(BatchPages.NextOffsetHeader).Single(), CultureInfo.InvariantCulture);
        return (
            new(partition.Topic, await ReadAsync(response, stop)) { BatchesOf = partition.Partition, End = next },
            response.Headers.TryGetValues(BatchPages.TopicIdHeader, out IEnumerable<string>? ids) ? ids.Single() : null
        );
    }

    /// <summary>
    /// Reads a response whose first member is <c>records</c>. Returns the other members without parsing the records, so that the next
    /// request can run while these are printed.
    /// </summary>
    public static async Task<(RecordChunk Records, JsonElement Others)> ReadJsonAsync(
        HttpResponseMessage response,
        string? topic,
        CancellationToken stop
    )
    {
        PooledBuffer json = await ReadAsync(response, stop);
        int end = json.WrittenSpan.LastIndexOf((byte)']') + 1;
        json.WrittenSpan[..json.WrittenSpan.IndexOf((byte)'[')].Fill((byte)' ');
        json.WrittenSpan[end] = (byte)'{';
        var others = JsonElement.Parse(json.WrittenSpan[end..]);
        json.Truncate(end);
        return (new(topic, json), others);
    }

    public void Dispose() => Data.Dispose();

    private static async Task<PooledBuffer> ReadAsync(HttpResponseMessage response, CancellationToken stop)
    {
        await using Stream body = await response.Content.ReadAsStreamAsync(stop);
        var data = new PooledBuffer();
        data.GetSpan(int.CreateSaturating(Math.Min(response.Content.Headers.ContentLength ?? 0, PresizedBytesMax)) + ReadBytes);
        while (await body.ReadAsync(data.GetMemory(ReadBytes), stop) is > 0 and var count)
        {
            data.Advance(count);
        }
        return data;
    }
}
