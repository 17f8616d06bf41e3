using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using Microsoft.Extensions.Options;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Memory;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>GET /consumers/{group}/instances/{instance}/records of v2: the next records of a consumer. Thread-safe.</summary>
internal sealed class V2RecordResource(
    ConsumerInstances instances,
    MemoryBudget budget,
    RequestMemory memory,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    private const int TimeoutMsLimit = 30_000;
    private const int PieceBytes = 64 * 1024;

    public async Task GetAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        string contentType = MediaTypes.RecordsTo(context.Request, instance.Config.Format);
        int timeoutMs = RequestParameters.Number(context, "timeout", instance.Config.RequestTimeoutMs, 0, TimeoutMsLimit);
        await SendAsync(context, instance, timeoutMs, BytesMaxOf(context), contentType, poll: null);
    }

    /// <summary>Reads a consumer's next records, and sends them.</summary>
    public async Task SendAsync(
        HttpContext context,
        ConsumerInstance instance,
        int timeoutMs,
        long bytesMax,
        string contentType,
        Poll? poll
    )
    {
        RecordDecoder? decoder = instance.Config.Format.ToSchemaType() is null ? RecordDecoder.IfRequested(context) : new(context);
        await instance.UseAsync(
            async stop =>
            {
                using IDisposable share = budget.Take(bytesMax);
                using var records = new ConsumedRecords(instance.Config.Format, bytesMax, memory, decoder, poll);
                try
                {
                    await instance.ReadAsync(
                        records,
                        TimeSpan.FromMilliseconds(timeoutMs),
                        topic => context.RequireTopic(AclOperation.Read, topic),
                        stop
                    );
                    // The permission may have been revoked during the wait.
                    foreach (string topic in records.Moves.Select(move => move.Plan.Partition.Topic).Distinct())
                    {
                        context.RequireTopic(AclOperation.Read, topic);
                    }
                    if (poll is not null)
                    {
                        // Without records, the advances have only skipped markers and aborted transactions.
                        instance.Receipts.Hold(poll.Receipt, records.Count > 0 ? records.Moves : []);
                    }
                    await WriteAsync(context, records, contentType);
                }
                catch
                {
                    // The client did not receive these records, so their positions must not be committed.
                    instance.State.Retract(records.Moves);
                    throw;
                }
            },
            context.RequestAborted
        );
    }

    private long BytesMaxOf(HttpContext context)
    {
        long limit = options.Value.ConsumerResponseBytesMax;
        if (RequestParameters.Query(context, "max_bytes") is not { } text)
        {
            return limit;
        }
        // Like the Confluent REST Proxy, use the server limit if the value is above it or not positive.
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long asked)
            ? asked <= 0
                ? limit
                : Math.Min(asked, limit)
            : throw new RequestException(GatewayErrors.InvalidRequest($"The parameter max_bytes is '{text}': expected a number."));
    }

    private async Task WriteAsync(HttpContext context, ConsumedRecords records, string contentType)
    {
        ReadOnlyMemory<byte> body = records.Complete();
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.Length;
        PipeWriter output = context.Response.BodyWriter;
        for (; !body.IsEmpty; body = body[Math.Min(body.Length, PieceBytes)..])
        {
            output.Write(body.Span[..Math.Min(body.Length, PieceBytes)]);
            await memory.SendAsync(output, time, context.RequestAborted);
        }
    }
}
