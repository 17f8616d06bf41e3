using System.Buffers;
using Microsoft.Net.Http.Headers;
using StreamCoord.Memory;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>Serves a table's files as S3's GetObject and HeadObject do, so a reader needs no access to the store. Thread-safe.</summary>
internal sealed class TableFileResource(RequestMemory memory, TimeProvider time)
{
    // One request to the store.
    private const int ChunkBytes = 4 * 1024 * 1024;

    // Files never change, and S3's clients require a date.
    private static readonly string Modified = HeaderUtilities.FormatDate(DateTimeOffset.UnixEpoch.AddYears(50));

    public async Task GetAsync(HttpContext context)
    {
        (string table, string name) = (RequestParameters.Route(context, "table"), RequestParameters.Route(context, "file"));
        TableFileReader file = await context.CallTablesAsync(tables => OpenAsync(context, tables, table, name)) ?? throw Missing(name);
        (long from, long to, bool isPartial) = RangeOf(context.Request, file.SizeBytes);
        bool isHead = HttpMethods.IsHead(context.Request.Method);
        // For HEAD, one byte proves that the file exists.
        int chunkBytes = isHead ? 1 : (int)Math.Min(to - from, ChunkBytes);
        long countedBytes = chunkBytes > RequestMemory.UncountedBytes ? chunkBytes : 0;
        await (countedBytes > 0 ? memory.TakeAsync(countedBytes, context.RequestAborted) : Task.CompletedTask);
        try
        {
            // After a failure, the store may still use the buffer, so it is not returned.
            byte[] buffer = ArrayPool<byte>.Shared.Rent(chunkBytes);
            for (long at = from; at < (isHead ? from + 1 : to); at += chunkBytes)
            {
                Memory<byte> chunk = buffer.AsMemory(0, (int)Math.Min(chunkBytes, to - at));
                await ReadAsync(context, file, name, at, chunk);
                if (at == from)
                {
                    WriteHeaders(context.Response, name, isPartial ? new(from, to - 1, file.SizeBytes) : null, to - from);
                }
                if (
                    !isHead
                    && !await memory.AwaitClientAsync(context.Response.Body.WriteAsync(chunk, context.RequestAborted).AsTask(), time)
                )
                {
                    context.Abort();
                    return;
                }
            }
            ArrayPool<byte>.Shared.Return(buffer);
        }
        finally
        {
            memory.Return(countedBytes);
        }
    }

    private static RequestException Missing(string name) =>
        new(GatewayErrors.NotFound($"The table has no file '{name}'. Its snapshot may have expired. Load the table again."));

    // As in S3, a header with several ranges or a malformed one is ignored.
    private static (long From, long To, bool IsPartial) RangeOf(HttpRequest request, long sizeBytes)
    {
        (long from, long to, bool isPartial) = request.GetTypedHeaders().Range?.Ranges.ToArray() switch
        {
            [{ From: { } first, To: var last }] => (first, Math.Min(last ?? sizeBytes, sizeBytes - 1) + 1, true),
            [{ To: { } suffix }] => (Math.Max(sizeBytes - suffix, 0), sizeBytes, true),
            _ => (0, sizeBytes, false),
        };
        return from < to
            ? (from, to, isPartial)
            : throw new RequestException(
                GatewayErrors.OfStatus(StatusCodes.Status416RangeNotSatisfiable, $"The range is outside the file's {sizeBytes} bytes.")
            );
    }

    private static async Task ReadAsync(HttpContext context, TableFileReader file, string name, long position, Memory<byte> chunk)
    {
        try
        {
            await file.ReadAsync(position, chunk, context.RequestAborted);
        }
        catch (IOException failure)
        {
            throw failure is FileNotFoundException ? Missing(name) : new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }

    private static void WriteHeaders(HttpResponse response, string name, ContentRangeHeaderValue? range, long sizeBytes)
    {
        response.StatusCode = range is null ? StatusCodes.Status200OK : StatusCodes.Status206PartialContent;
        (response.ContentType, response.ContentLength) = ("application/octet-stream", sizeBytes);
        (response.Headers.AcceptRanges, response.Headers.ETag, response.Headers.LastModified) = ("bytes", $"\"{name}\"", Modified);
        response.Headers.ContentRange = range?.ToString();
    }

    // Paths have the name that the topic had when its table began. It has another if it has returned from a deletion.
    private static async Task<TableFileReader?> OpenAsync(HttpContext context, ITables tables, string table, string name)
    {
        if (await tables.OpenFileAsync(RequestParameters.Topic(context), table, name) is { } file)
        {
            return file;
        }
        TableFileReader?[] others = await (await tables.ListAsync())
            .Where(context.TopicReading())
            .SelectAsync(topic => tables.OpenFileAsync(topic, table, name));
        return Array.Find(others, other => other is not null);
    }
}
