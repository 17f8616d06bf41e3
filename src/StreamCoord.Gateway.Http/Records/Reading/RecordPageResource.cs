using System.Globalization;
using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>GET /v1/topics/{topic}/partitions/{partition}/records: a page of records. Thread-safe.</summary>
internal sealed class RecordPageResource(PartitionReads reads, RequestMemory memory, TimeProvider time, TopicAccess access)
{
    private const string Earliest = "earliest";
    private const int MaxBytesDefault = 1024 * 1024;
    private const int MaxBytesLimit = 16 * 1024 * 1024;
    private const int MaxWaitMsLimit = 30_000;

    private readonly MeteredReads _records = new(reads, memory);

    public async Task GetAsync(HttpContext context)
    {
        string topic = access.Readable(context);
        int partition = RequestParameters.Partition(context);
        int maxBytes = RequestParameters.Number(context, "max_bytes", MaxBytesDefault, 1, MaxBytesLimit);
        int maxWaitMs = RequestParameters.Number(context, "max_wait_ms", 0, 0, MaxWaitMsLimit);
        var wanted = new TopicPartition(topic, partition);
        string start = RequestParameters.Query(context, "offset") ?? Earliest;
        IsolationLevel isolation = ReadIsolation.Of(context);
        Offset from = await FindStartAsync(wanted, start, isolation, context.RequestAborted);

        MeteredFetch fetch = await FetchAsync(wanted, new(from, maxBytes, maxWaitMs, isolation), context.RequestAborted);
        while (fetch.Reply.Error == ErrorCode.OffsetOutOfRange && start == Earliest && fetch.Reply.LogStartOffset > from)
        {
            // The log start offset advanced after the lookup.
            fetch.Dispose();
            from = fetch.Reply.LogStartOffset;
            fetch = await FetchAsync(wanted, new(from, maxBytes, maxWaitMs, isolation), context.RequestAborted);
        }
        using MeteredFetch found = fetch;
        ExpectedTopicId.Require(context, topic, found.Reply.TopicId);
        ThrowIfFailed(found.Reply);
        if (RecordPage.CheckBatches(found.Reply.Data.Bytes.Span) is { } damage)
        {
            RequestException.Throw(GatewayErrors.Of(ErrorCode.CorruptMessage, $"The records from offset {from} cannot be read: {damage}"));
        }
        context.Response.ContentType = "application/json";
        using var page = new RecordPage(
            partition,
            from,
            found.Reply,
            isolation,
            context.Response.BodyWriter,
            memory,
            time,
            TopicDecoder.IfRequested(context, topic)
        );
        await page.WriteAsync(context.RequestAborted);
    }

    private async Task<Offset> FindStartAsync(TopicPartition partition, string text, IsolationLevel isolation, CancellationToken stop)
    {
        switch (text)
        {
            case Earliest:
                return await reads.RequireOffsetAsync(partition, OffsetTimestamps.Earliest, stop);
            case "latest":
                return await reads.RequireEndAsync(partition, isolation, stop);
        }
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset))
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest($"The parameter offset is '{text}': expected a non-negative number, 'earliest' or 'latest'.")
            );
        }
        return new Offset(offset);
    }

    /// <summary>Fetches repeatedly, because the client's wait time can exceed the limit of one grain call.</summary>
    private async Task<MeteredFetch> FetchAsync(TopicPartition partition, FetchRequest request, CancellationToken stop)
    {
        long start = time.GetTimestamp();
        while (true)
        {
            int leftMs = Math.Max(0, request.MaxWaitMs - (int)time.GetElapsedTime(start).TotalMilliseconds);
            int waitMs = Math.Min(leftMs, FetchRequest.MaxWaitMsLimit);
            MeteredFetch fetch = await _records.FetchAsync(partition, request with { MaxWaitMs = waitMs }, stop);
            if (fetch.Reply.Error != ErrorCode.None || !fetch.Reply.Data.Bytes.IsEmpty || leftMs == waitMs)
            {
                return fetch;
            }
        }
    }

    private static void ThrowIfFailed(FetchReply reply)
    {
        if (reply.Error == ErrorCode.None)
        {
            return;
        }
        GatewayError error = GatewayErrors.Of(reply.Error, reply.Message);
        RequestException.Throw(
            reply.Error switch
            {
                ErrorCode.OffsetOutOfRange => error.With(problem =>
                    problem with
                    {
                        LogStartOffset = reply.LogStartOffset.Value,
                        HighWatermark = reply.HighWatermark.Value,
                    }
                ),
                ErrorCode.CorruptMessage when reply.SkipTo != Offset.None => error.With(problem =>
                    problem with
                    {
                        SkipTo = reply.SkipTo.Value,
                    }
                ),
                _ => error,
            }
        );
    }
}
