using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http.Records;

/// <summary><c>GET /v1/records:search</c>: streams matches. The cursor of each progress event is just after the hits before it.</summary>
internal sealed class RecordSearchResource(RecordScans scans, RangeReader reader, StreamSlots slots, TimeProvider time)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    public async Task GetAsync(HttpContext context)
    {
        int limit = RequestParameters.Number(context, "limit", 500, 1, int.MaxValue);
        using IDisposable slot = slots.Take();
        ISearch scan = await BeginAsync(context);
        EventStreamReply.Begin(context);
        try
        {
            await SearchAsync(context, scan, limit);
            Write(context, "event: progress"u8, scan.Progress);
        }
        catch (Exception failure) when (FailureTranslation.Expected(failure) is { } error)
        {
            Write(context, "event: progress"u8, scan.Progress);
            Write<JsonNode>(context, "event: problem"u8, new JsonObject { ["code"] = error.Code, ["detail"] = error.Detail });
        }
        await SendAsync(context);
    }

    private async Task<ISearch> BeginAsync(HttpContext context)
    {
        int bytesMax = Previews.BytesMaxOf(context);
        string? cursor = RequestParameters.Query(context, "cursor");
        if (RequestParameters.Choice(context, "order", "oldest", "newest") == "oldest")
        {
            ScanCursor? start = cursor is null ? null : ScanCursor.Parse(cursor);
            return new ForwardSearch(await scans.BeginAsync(context, ReadIsolation.Of(context), start), bytesMax);
        }
        if (context.Request.Query["topic"].Count != 1)
        {
            RequestException.Throw(GatewayErrors.InvalidRequest("A search from the newest record needs exactly one topic."));
        }
        RecordScan scan = await scans.BeginAsync(context, ReadIsolation.Of(context));
        return await BackwardSearch.BeginAsync(
            scan,
            reader,
            cursor is null ? null : MergeCursor.Parse(cursor),
            bytesMax,
            context.RequestAborted
        );
    }

    private async Task SearchAsync(HttpContext context, ISearch scan, int limit)
    {
        (int hits, long unsentBytes, long reportedAt) = (0, 0, time.GetTimestamp());
        while (!scan.IsComplete && hits < limit)
        {
            if (time.GetElapsedTime(reportedAt) >= ProgressInterval)
            {
                await ReportAsync();
            }
            await scan.StepAsync(WriteHitAsync);
        }

        async ValueTask<bool> WriteHitAsync(RecordPreview hit)
        {
            unsentBytes += Write(context, "event: hit"u8, hit);
            if (++hits == 1)
            {
                await ReportAsync();
            }
            else if (unsentBytes >= RequestMemory.UncountedBytes)
            {
                unsentBytes = 0;
                await SendAsync(context);
            }
            return hits < limit;
        }

        Task ReportAsync()
        {
            Write(context, "event: progress"u8, scan.Progress);
            reportedAt = time.GetTimestamp();
            return SendAsync(context);
        }
    }

    private static long Write<T>(HttpContext context, ReadOnlySpan<byte> eventLine, T model)
    {
        IBufferWriter<byte> output = context.Response.BodyWriter;
        output.Write(eventLine);
        output.Write("\ndata: "u8);
        using var writer = new Utf8JsonWriter(output, JsonReply.WriterOptions);
        JsonSerializer.Serialize(writer, model, ApiJson.Of<T>());
        output.Write("\n\n"u8);
        return writer.BytesCommitted;
    }

    private async Task SendAsync(HttpContext context)
    {
        await slots.Memory.SendAsync(context.Response.BodyWriter, time, context.RequestAborted);

        // A flush that had to wait completes on the socket thread.
        await Task.Yield();
    }
}
