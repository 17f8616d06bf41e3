using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Commands;
using StreamCoord.Cli.Output;
using StreamCoord.Records;

namespace StreamCoord.Cli.Http;

/// <summary>Reads records through the gateway's event stream, by paging through a partition, or as a group member.</summary>
internal static class RecordSource
{
    private const int PageWaitMs = 10_000;
    private const int TransactionWaitMs = 3_000;
    private const int ChunkBytes = 256 * 1024;

    /// <summary>Yields chunks that have records, until it is cancelled or the caller has no records left to print.</summary>
    public static async IAsyncEnumerable<RecordChunk> Open(
        Invocation call,
        RecordSourceOptions options,
        Func<long> left,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        IAsyncEnumerable<RecordChunk> chunks =
            left() <= 0 ? AsyncEnumerable.Empty<RecordChunk>()
            : options.Group is { } group ? GroupRecordSource.ReadAsync(call, options, group, left, stop)
            : options.ToEnd ? ReadAheadAsync([ReadToEndAsync(call, options, stop)], stop)
            : ReadAheadAsync([.. options.Topics.Select(topic => FollowAsync(call, options, topic))], stop);
        await foreach (RecordChunk chunk in chunks)
        {
            if (chunk.IsEmpty)
            {
                chunk.Dispose();
                continue;
            }
            yield return chunk;
            // A group must be resumed, so that it commits the chunk.
            if (left() == 0 && options.Group is null)
            {
                break;
            }
        }
    }

    private static IAsyncEnumerable<RecordChunk> FollowAsync(Invocation call, RecordSourceOptions options, string topic) =>
        options.Partition is { } partition ? FollowPartitionAsync(call, options, topic, partition) : FollowAllAsync(call, options, topic);

    private static async IAsyncEnumerable<RecordChunk> FollowAllAsync(
        Invocation call,
        RecordSourceOptions options,
        string topic,
        [EnumeratorCancellation] CancellationToken stop = default
    )
    {
        // A position is sent as the body, because it may be too long for a URL or header.
        using HttpRequestMessage request = options.From is "earliest" or "latest"
            ? RecordApi.Stream(topic, options.From, options.Decoding, options.Isolation).ToRequest()
            : RecordApi
                .StreamFromPosition(topic, options.Decoding, options.Isolation)
                .ToRequest(new StringContent(await PositionOfAsync(call, topic, options.From), Encoding.ASCII, "text/plain"));
        using HttpResponseMessage response = await call.Gateway.OpenAsync(request, stop);
        await using Stream body = await response.Content.ReadAsStreamAsync(stop);
        using var lines = new PooledBuffer();
        while (await body.ReadAsync(lines.GetMemory(ChunkBytes), stop) is > 0 and var count)
        {
            lines.Advance(count);
            yield return new RecordChunk(topic, TakeEvents(lines, call.Terminal));
        }
        stop.ThrowIfCancellationRequested();
        throw new CliException(
            ExitCodes.Refused,
            $"The silo has ended the stream of topic '{topic}', because the topic was deleted or the silo is stopping. "
                + "Run the command again. With --group, it resumes after the records that it has printed."
        );
    }

    // The stream reports skipped records in comments, which the framework's parser of events drops. Leaves an incomplete line.
    private static PooledBuffer TakeEvents(PooledBuffer lines, Terminal terminal)
    {
        var records = new PooledBuffer();
        Span<byte> rest = lines.WrittenSpan;
        records.GetSpan(rest.Length);
        for (int end; (end = rest.IndexOf((byte)'\n')) >= 0; rest = rest[(end + 1)..])
        {
            if (rest.StartsWith("data: "u8))
            {
                records.Write(rest["data: ".Length..end]);
            }
            else if (rest.StartsWith(": partition "u8))
            {
                terminal.Note($"P{Encoding.UTF8.GetString(rest[": p".Length..end])}");
            }
        }
        rest.CopyTo(lines.WrittenSpan);
        lines.Truncate(rest.Length);
        return records;
    }

    private static async Task<string> PositionOfAsync(Invocation call, string topic, string from)
    {
        var position = new List<string>();
        foreach (int partition in await TopicCommands.ListPartitionsAsync(call, topic))
        {
            long start = await FindStartAsync(call, topic, partition, from);
            position.Add(string.Create(CultureInfo.InvariantCulture, $"{partition}={start}"));
        }
        return string.Join(',', position);
    }

    private static async Task<long> FindStartAsync(Invocation call, string topic, int partition, string from)
    {
        if (!long.TryParse(from, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
        {
            return await TopicCommands.FindOffsetAsync(call, topic, partition, call.TimeOf(from));
        }
        return offset >= 0
            ? offset
            : Math.Max(
                await TopicCommands.FindOffsetAsync(call, topic, partition, "earliest"),
                await TopicCommands.FindOffsetAsync(call, topic, partition, "latest") + offset
            );
    }

    private static async IAsyncEnumerable<RecordChunk> FollowPartitionAsync(
        Invocation call,
        RecordSourceOptions options,
        string topic,
        int partition,
        [EnumeratorCancellation] CancellationToken stop = default
    )
    {
        long from = await FindStartAsync(call, topic, partition, options.From);
        if (options is { From: "latest", Isolation: null })
        {
            // A transaction that is open now is read whole if it commits.
            from = Math.Min(from, (long?)(await call.SendAsync(RecordApi.Fetch(topic, partition, from, 1)))["last_stable_offset"] ?? from);
        }
        string? topicId = null;
        while (true)
        {
            RecordChunk page;
            (page, topicId) = await ReadPageAsync(call, options, (topic, topicId), partition, from, PageWaitMs, stop);
            from = page.End;
            yield return page;
        }
    }

    private static async IAsyncEnumerable<RecordChunk> ReadToEndAsync(
        Invocation call,
        RecordSourceOptions options,
        [EnumeratorCancellation] CancellationToken stop = default
    )
    {
        List<string> withheld = [];
        foreach (string topic in options.Topics)
        {
            string? topicId = null;
            foreach (int partition in options.Partition is { } one ? [one] : await TopicCommands.ListPartitionsAsync(call, topic))
            {
                long end = await TopicCommands.FindOffsetAsync(call, topic, partition, "latest");
                for (long from = await FindStartAsync(call, topic, partition, options.From); from < end; )
                {
                    int waitMs = withheld.Count == 0 ? TransactionWaitMs : 0;
                    (RecordChunk page, topicId) = await ReadPageAsync(call, options, (topic, topicId), partition, from, waitMs, stop);
                    long next = page.End;
                    page = page with { End = Math.Min(next, end) };
                    yield return page;
                    if (next == from)
                    {
                        withheld.Add($"{topic}:{partition} from offset {from}");
                        break;
                    }
                    from = next;
                }
            }
        }
        if (withheld.Count > 0)
        {
            throw new CliException(
                ExitCodes.Refused,
                $"Records are missing, because they wait for an open transaction: {string.Join(", ", withheld)}. "
                    + "Retry when it has ended, or add --uncommitted."
            );
        }
    }

    private static async Task<(RecordChunk Page, string? TopicId)> ReadPageAsync(
        Invocation call,
        RecordSourceOptions options,
        (string Name, string? Id) topic,
        int partition,
        long from,
        int waitMs,
        CancellationToken stop
    )
    {
        ApiRoute route = RecordApi.Fetch(
            topic.Name,
            partition,
            from,
            maxWaitMs: waitMs,
            topicId: topic.Id,
            decoding: options.Decoding,
            isolation: options.Isolation
        );
        using HttpRequestMessage request = route.ToRequest();
        if (!call.IsJson && options is { Isolation: null, Decoding.Mode: "false" })
        {
            request.Headers.Accept.Add(new(BatchPages.MediaType));
        }
        using HttpResponseMessage response = await call.Gateway.OpenAsync(request, stop);
        (RecordChunk page, string? topicId) = await RecordChunk.ReadPageAsync(response, new(topic.Name, partition), stop);
        return (page with { From = from }, topic.Id ?? topicId);
    }

    // Reads all sources at once, and while the caller prints.
    private static async IAsyncEnumerable<RecordChunk> ReadAheadAsync(
        IReadOnlyList<IAsyncEnumerable<RecordChunk>> sources,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Channel<RecordChunk> records = Channel.CreateBounded<RecordChunk>(1);
        Task readers = ReadAllAsync();
        try
        {
            await foreach (RecordChunk chunk in records.Reader.ReadAllAsync(stop))
            {
                yield return chunk;
            }
        }
        finally
        {
            await ended.CancelAsync();
            await readers;
        }

        async Task ReadAllAsync()
        {
            await Task.WhenAll(sources.Select(ReadAsync));
            records.Writer.TryComplete();
        }

        async Task ReadAsync(IAsyncEnumerable<RecordChunk> source)
        {
            try
            {
                await foreach (RecordChunk chunk in source.WithCancellation(ended.Token))
                {
                    await records.Writer.WriteAsync(chunk, ended.Token);
                }
            }
            catch (Exception failure)
            {
                // The first failure completes the channel, which stops all sources and throws in the reader.
                records.Writer.TryComplete(failure);
            }
        }
    }
}
