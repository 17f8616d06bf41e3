using System.Globalization;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using StreamCoord.Api;
using StreamCoord.Cli.Commands;

namespace StreamCoord.Cli.Http;

/// <summary>Reads records through the gateway's event stream, by paging through a partition, or as a group member.</summary>
internal static class RecordSource
{
    private const int PageWaitMs = 10_000;
    private const int TransactionWaitMs = 3_000;
    private const int MergedRecordsMax = 1_000;

    /// <summary>Yields records in the /v1 format with the topic name added, until it is cancelled or reaches a limit.</summary>
    public static IAsyncEnumerable<JsonNode> Open(Invocation call, RecordSourceOptions options, long recordsMax, CancellationToken stop) =>
        recordsMax <= 0 ? AsyncEnumerable.Empty<JsonNode>()
        : options.Group is { } group ? GroupRecordSource.ReadAsync(call, options, group, recordsMax, stop)
        : TakeAsync(OpenWithoutGroup(call, options, stop), recordsMax);

    private static async IAsyncEnumerable<JsonNode> TakeAsync(IAsyncEnumerable<JsonNode> records, long left)
    {
        await foreach (JsonNode record in records)
        {
            yield return record;
            if (--left == 0)
            {
                break;
            }
        }
    }

    private static IAsyncEnumerable<JsonNode> OpenWithoutGroup(Invocation call, RecordSourceOptions options, CancellationToken stop) =>
        options.ToEnd ? ReadToEndAsync(call, options, stop)
        : options.Topics is [var topic] ? FollowAsync(call, options, topic, stop)
        : MergeAsync([.. options.Topics.Select(topic => FollowAsync(call, options, topic, stop))], stop);

    private static IAsyncEnumerable<JsonNode> FollowAsync(
        Invocation call,
        RecordSourceOptions options,
        string topic,
        CancellationToken stop
    ) =>
        options.Partition is { } partition
            ? FollowPartitionAsync(call, options, topic, partition, stop)
            : FollowAllAsync(call, options, topic, stop);

    private static async IAsyncEnumerable<JsonNode> FollowAllAsync(
        Invocation call,
        RecordSourceOptions options,
        string topic,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        // A position is sent as the body, because it may be too long for a URL or header.
        using HttpRequestMessage request = options.From is "earliest" or "latest"
            ? RecordApi.Stream(topic, options.From, options.Decoding, options.Isolation).ToRequest()
            : RecordApi
                .StreamFromPosition(topic, options.Decoding, options.Isolation)
                .ToRequest(new StringContent(await PositionOfAsync(call, topic, options.From), Encoding.ASCII, "text/plain"));
        await foreach (SseItem<string> item in call.Gateway.StreamAsync(request, stop))
        {
            yield return Named(JsonNode.Parse(item.Data)!, topic);
        }
        stop.ThrowIfCancellationRequested();
        throw new CliException(
            ExitCodes.Refused,
            $"The silo has ended the stream of topic '{topic}', because the topic was deleted or the silo is stopping. "
                + "Run the command again, or use --group to continue through such changes."
        );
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

    private static async IAsyncEnumerable<JsonNode> FollowPartitionAsync(
        Invocation call,
        RecordSourceOptions options,
        string topic,
        int partition,
        [EnumeratorCancellation] CancellationToken stop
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
            JsonNode page = await ReadPageAsync(call, options, (topic, topicId), partition, from, PageWaitMs, stop);
            topicId ??= (string?)page["topic_id"];
            foreach (JsonNode? record in page["records"]!.AsArray())
            {
                yield return Named(record!, topic);
            }
            from = (long)page["next_offset"]!;
        }
    }

    private static async IAsyncEnumerable<JsonNode> ReadToEndAsync(
        Invocation call,
        RecordSourceOptions options,
        [EnumeratorCancellation] CancellationToken stop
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
                    JsonNode page = await ReadPageAsync(call, options, (topic, topicId), partition, from, waitMs, stop);
                    if ((long)page["next_offset"]! == from)
                    {
                        withheld.Add($"{topic}:{partition} from offset {from}");
                        break;
                    }
                    topicId ??= (string?)page["topic_id"];
                    foreach (JsonNode? record in page["records"]!.AsArray().Where(record => (long)record!["offset"]! < end))
                    {
                        yield return Named(record!, topic);
                    }
                    from = (long)page["next_offset"]!;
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

    private static Task<JsonNode> ReadPageAsync(
        Invocation call,
        RecordSourceOptions options,
        (string Name, string? Id) topic,
        int partition,
        long from,
        int waitMs,
        CancellationToken stop
    ) =>
        call.Gateway.SendAsync(
            RecordApi.Fetch(
                topic.Name,
                partition,
                from,
                maxWaitMs: waitMs,
                topicId: topic.Id,
                decoding: options.Decoding,
                isolation: options.Isolation
            ),
            stop
        );

    private static async IAsyncEnumerable<JsonNode> MergeAsync(
        IReadOnlyList<IAsyncEnumerable<JsonNode>> sources,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Channel<JsonNode> records = Channel.CreateBounded<JsonNode>(MergedRecordsMax);
        Task[] readers = [.. sources.Select(ReadAsync)];
        try
        {
            await foreach (JsonNode record in records.Reader.ReadAllAsync(stop))
            {
                yield return record;
            }
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(readers);
        }

        async Task ReadAsync(IAsyncEnumerable<JsonNode> source)
        {
            try
            {
                await foreach (JsonNode record in source.WithCancellation(ended.Token))
                {
                    await records.Writer.WriteAsync(record, ended.Token);
                }
            }
            catch (Exception failure)
            {
                // The first failure completes the channel, which stops all sources and throws in the reader.
                records.Writer.TryComplete(failure);
            }
        }
    }

    private static JsonNode Named(JsonNode record, string topic)
    {
        record["topic"] = topic;
        return record;
    }
}
