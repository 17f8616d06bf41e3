using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// GET /v1/topics/{topic}/records:stream: server-sent events. POST takes the position as its body, which may be longer than a header.
/// Thread-safe.
/// </summary>
internal sealed class RecordStreamResource(
    IGrainFactory grains,
    PartitionReads reads,
    TimeProvider time,
    IHostApplicationLifetime lifetime,
    StreamSlots slots,
    TopicAccess access,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task GetAsync(HttpContext context)
    {
        string topic = access.Readable(context);
        long start = StartTimestamp(RequestParameters.Query(context, "from") ?? "latest");
        IsolationLevel isolation = ReadIsolation.Of(context);
        string afterLoss = ReusedOffsets.ReadChoice(context);
        StreamPosition? resumeAt = HttpMethods.IsPost(context.Request.Method)
            ? await ReadPositionAsync(context)
            : ResumePosition(context.Request);
        using IDisposable slot = slots.Take();
        TopicDescription description = await TopicLookup.DescribeAsync(grains, topic);
        ExpectedTopicId.Require(context, topic, description.TopicId);
        if (resumeAt is not null)
        {
            await new ReusedOffsets(grains, reads).SettleAsync(resumeAt, description, afterLoss, context.RequestAborted);
        }
        StreamPosition position = resumeAt ?? await FindStartAsync(description, start, isolation, context.RequestAborted);
        await StreamAsync(context, description, position, isolation);
    }

    private async Task StreamAsync(HttpContext context, TopicDescription topic, StreamPosition position, IsolationLevel isolation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        var decoder = TopicDecoder.IfRequested(context, topic.Name);
        EventStreamReply.Begin(context);
        var stream = new RecordStream(
            grains,
            topic.Name,
            topic.TopicId,
            isolation,
            context.Response.BodyWriter,
            slots.Memory,
            time,
            TimeSpan.FromMilliseconds(options.Value.StreamHeartbeatMs),
            decoder
        );
        await stream.RunAsync(topic.Partitions.Count, position, stop.Token);
    }

    private async Task<StreamPosition> FindStartAsync(
        TopicDescription topic,
        long timestamp,
        IsolationLevel isolation,
        CancellationToken stop
    )
    {
        OffsetReply[] starts = await Task.WhenAll(
            topic.Partitions.Select(partition =>
                reads.FindOffsetAsync(new TopicPartition(topic.Name, partition.Partition), timestamp, isolation, stop)
            )
        );
        var position = new StreamPosition();
        for (int partition = 0; partition < starts.Length; partition++)
        {
            OffsetReply start = starts[partition];
            OperationRefusedException.ThrowIfFailed(start.Error, start.Message);
            position.Set(partition, start.Offset);
            position.Set(partition, ReadHistory.Of(start.LeaderEpoch));
        }
        return position;
    }

    private static long StartTimestamp(string from)
    {
        if (from is not ("earliest" or "latest"))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest($"The parameter from is '{from}': expected 'earliest' or 'latest'."));
        }
        return from == "earliest" ? OffsetTimestamps.Earliest : OffsetTimestamps.Latest;
    }

    private static async Task<StreamPosition> ReadPositionAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        return StreamPosition.Parse((await body.ReadToEndAsync(context.RequestAborted)).Trim())
            ?? throw new RequestException(GatewayErrors.InvalidRequest("The body is not a valid event id for this stream."));
    }

    private static StreamPosition? ResumePosition(HttpRequest request)
    {
        string? id = request.Headers["Last-Event-ID"];
        if (string.IsNullOrEmpty(id))
        {
            return null;
        }
        return StreamPosition.Parse(id)
            ?? throw new RequestException(
                GatewayErrors.InvalidRequest("The header Last-Event-ID is not a valid event id for this stream.")
            );
    }
}
