using System.Buffers;
using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>GET /v1/topics/{topic}/partitions/{partition}/records: a page of records. Thread-safe.</summary>
internal sealed class RecordPageResource(PartitionReads reads, RequestMemory memory, TimeProvider time, TopicAccess access)
{
    private const string Earliest = "earliest";
    private const int MaxBytesDefault = 1024 * 1024;
    private const int MaxBytesLimit = 16 * 1024 * 1024;
    private const int MaxWaitMsLimit = 30_000;
    private const int PieceBytes = 64 * 1024;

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
        // The permission may have been revoked during the wait.
        context.RequireTopic(AclOperation.Read, topic);
        ExpectedTopicId.Require(context, topic, found.Reply.TopicId);
        ThrowIfFailed(found.Reply);
        if (RecordPage.CheckBatches(found.Reply.Data.Bytes.Span) is { } damage)
        {
            RequestException.Throw(GatewayErrors.Of(ErrorCode.CorruptMessage, $"The records from offset {from} cannot be read: {damage}"));
        }
        if (context.Request.Headers.Accept == BatchPages.MediaType)
        {
            await WriteBatchesAsync(context, from, found.Reply, isolation);
            return;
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

    private async Task WriteBatchesAsync(HttpContext context, Offset next, FetchReply reply, IsolationLevel isolation)
    {
        if (isolation != IsolationLevel.ReadCommitted || RecordDecoder.IfRequested(context) is not null)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest("Batches cannot be decoded or marked as uncommitted. Accept JSON for that.")
            );
        }
        var outcomes = new TransactionOutcomes(reply, isolation);
        List<ReadOnlyMemory<byte>> shown = [];
        for (
            ReadOnlyMemory<byte> rest = reply.Data.Bytes;
            BatchHeader.TryRead(rest.Span, out BatchHeader header);
            rest = rest[header.SizeBytes..]
        )
        {
            if (outcomes.Shows(header, rest.Span[..header.SizeBytes]))
            {
                shown.Add(rest[..header.SizeBytes]);
            }
            next = Offset.Max(next, Offset.Min(header.NextOffset, reply.HighWatermark));
        }
        context.Response.ContentType = BatchPages.MediaType;
        context.Response.ContentLength = shown.Sum(batch => batch.Length);
        context.Response.Headers[BatchPages.NextOffsetHeader] = next.ToString();
        context.Response.Headers[BatchPages.TopicIdHeader] = reply.TopicId?.ToString();
        // A large batch is sent in pieces, so that it is not held twice.
        int unsentBytes = 0;
        foreach (ReadOnlyMemory<byte> batch in shown)
        {
            for (int at = 0; at < batch.Length; at += PieceBytes)
            {
                ReadOnlyMemory<byte> piece = batch[at..Math.Min(batch.Length, at + PieceBytes)];
                context.Response.BodyWriter.Write(piece.Span);
                if ((unsentBytes += piece.Length) >= PieceBytes)
                {
                    unsentBytes = 0;
                    await memory.SendAsync(context.Response.BodyWriter, time, context.RequestAborted);
                }
            }
        }
        await memory.SendAsync(context.Response.BodyWriter, time, context.RequestAborted);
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
