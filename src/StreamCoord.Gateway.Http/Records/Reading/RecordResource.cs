using System.Globalization;
using Microsoft.Net.Http.Headers;
using StreamCoord.Api.Models;
using StreamCoord.Figures;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>One record by its offset: a preview with the groups that read its partition, or its whole value.</summary>
internal sealed class RecordResource(
    TopicAccess access,
    RangeReader reader,
    IClusterFigures figures,
    RequestMemory memory,
    TimeProvider time
)
{
    public async Task<RecordDetail> GetAsync(HttpContext context)
    {
        OffsetRange range = RangeOf(context, IsolationLevel.ReadUncommitted);
        int bytesMax = Previews.BytesMaxOf(context, RecordDecoder.WholeBytesMax);
        if (await reader.PreviewAsync(range, 1, bytesMax, new RecordDecoder(context), context.RequestAborted) is not [var record])
        {
            throw Missing(range);
        }
        ClusterSnapshot snapshot = await figures.ReadAsync();
        IEnumerable<GroupPosition> positions =
            from lag in snapshot.LagsByTopic[record.Topic]
            where lag.Partition == range.Partition && context.AllowsGroup(AclOperation.Describe, lag.Group)
            select new GroupPosition(lag.Group, lag.Committed.Value);
        return new RecordDetail(record, [.. positions.OrderBy(position => position.Group, StringComparer.Ordinal)])
        {
            AreGroupsIncomplete = snapshot.AreGroupsIncomplete,
        };
    }

    public async Task GetValueAsync(HttpContext context)
    {
        OffsetRange range = RangeOf(context, ReadIsolation.Of(context));
        string fileName = $"{range.Partition.Topic}-{range.Partition.Partition}-{range.From}.bin";
        using var download = new Download(context, "application/octet-stream", fileName, memory, time);
        await reader.ReadAsync(range, SendAsync, context.RequestAborted);
        if (!context.Response.HasStarted)
        {
            throw Missing(range);
        }

        async ValueTask<bool> SendAsync(RecordSlice record)
        {
            ReadOnlyMemory<byte> value = SelectBytes(context, record.Value.GetValueOrDefault());
            context.Response.ContentLength = value.Length;
            context.Response.Headers["StreamCoord-Transaction"] = range.Transaction;
            for (int at = 0; at < value.Length; at += Download.PieceBytes)
            {
                download.Buffer.Write(value.Span.Slice(at, Math.Min(Download.PieceBytes, value.Length - at)));
                await download.SendIfLargeAsync();
            }
            await download.SendAsync();
            return false;
        }
    }

    // ASP.NET's file results also handle ranges, but would let a stalled client hold the record's memory.
    private static ReadOnlyMemory<byte> SelectBytes(HttpContext context, ReadOnlyMemory<byte> value)
    {
        context.Response.Headers.AcceptRanges = "bytes";
        if (context.Request.GetTypedHeaders() is not { IfRange: null, Range: { Unit.Value: "bytes", Ranges.Count: 1 } header })
        {
            return value;
        }
        RangeItemHeaderValue range = header.Ranges.Single();
        long first = range.From ?? Math.Max(0, value.Length - range.To.GetValueOrDefault());
        long last = range is { From: not null, To: { } to } ? Math.Min(to, value.Length - 1) : value.Length - 1;
        if (first > last)
        {
            context.Response.Headers.ContentRange = $"bytes */{value.Length}";
            throw new RequestException(
                GatewayErrors.OfStatus(StatusCodes.Status416RangeNotSatisfiable, $"The range is outside the value's {value.Length} bytes.")
            );
        }
        context.Response.StatusCode = StatusCodes.Status206PartialContent;
        context.Response.Headers.ContentRange = $"bytes {first}-{last}/{value.Length}";
        return value[(int)first..((int)last + 1)];
    }

    private static RequestException Missing(OffsetRange range) =>
        new(
            GatewayErrors.NotFound(
                $"{range.Partition} has no record at offset {range.To + -1}. It is unwritten, removed, aborted or a transaction marker."
            )
        );

    private OffsetRange RangeOf(HttpContext context, IsolationLevel isolation)
    {
        var partition = new TopicPartition(access.Readable(context), RequestParameters.Partition(context));
        string text = RequestParameters.Route(context, "offset");
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) && offset < long.MaxValue
            ? new OffsetRange(partition, new Offset(offset), new Offset(offset + 1)) { Isolation = isolation }
            : throw new RequestException(GatewayErrors.InvalidRequest($"The offset '{text}' is not a non-negative number."));
    }
}
