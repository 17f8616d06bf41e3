using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Handles /positions (seek) and /offsets (committed offsets) of a v2 consumer. Thread-safe.</summary>
internal sealed class V2PositionResource(PartitionReads reads, ConsumerInstances instances, IOptions<HttpGatewayOptions> options)
{
    public async Task SeekAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        int countMax = options.Value.ConsumerPartitionsMax;
        SeekBody body = await V2Body.ReadAsync<SeekBody>(context, countMax);
        if (body is { Offsets: null, Timestamps: null })
        {
            RequestException.Throw(GatewayErrors.Unprocessable("Payload error. 'offsets' or 'timestamps' is required."));
        }
        List<OffsetToCommit> offsets = V2Positions.OffsetsOf(body.Offsets ?? [], countMax);
        IReadOnlyList<TimestampBody> times = body.Timestamps ?? [];
        long[] timesMs = [.. times.Select(each => Math.Max(0, ProduceRecordParser.ParseTimestamp(each.Timestamp)))];
        (TopicPartition, Offset)[] found = await Task.WhenAll(
            RequireDescribable(context, [.. times.Select(each => new PartitionBody(each.Topic, each.Partition))])
                .Zip(timesMs, (partition, timeMs) => FindAsync(partition, timeMs, context.RequestAborted))
        );
        await SeekAsync(context, instance, [.. offsets.Select(offset => (offset.Partition, offset.Offset)), .. found]);
    }

    public Task SeekToBeginningAsync(HttpContext context) => SeekAsync(context, OffsetTimestamps.Earliest);

    public Task SeekToEndAsync(HttpContext context) => SeekAsync(context, OffsetTimestamps.Latest);

    public async Task CommitAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        OffsetsBody? body = await V2Body.TryReadAsync<OffsetsBody>(context, options.Value.ConsumerPartitionsMax);
        IReadOnlyList<OffsetToCommit>? offsets = body is null
            ? null
            : V2Positions.OffsetsOf(body.Offsets, options.Value.ConsumerPartitionsMax);
        foreach (
            string topic in (offsets?.Select(offset => offset.Partition) ?? instance.State.Assignment)
                .Select(partition => partition.Topic)
                .Distinct()
        )
        {
            context.RequireTopic(AclOperation.Read, topic);
        }
        await instance.UseAsync(
            async _ =>
            {
                // The client sends the last processed offset; the group stores the next offset to read.
                await (
                    offsets is null
                        ? instance.Offsets.CommitAllAsync()
                        : instance.Offsets.CommitAsync([.. offsets.Select(offset => offset with { Offset = offset.Offset + 1 })])
                );
            },
            context.RequestAborted
        );
        await V2Json.AnswerAsync<IReadOnlyList<OffsetBody>>(context, []);
    }

    public async Task GetCommittedAsync(HttpContext context)
    {
        ConsumerInstance instance = instances.Get(context);
        List<TopicPartition> partitions = await ReadPartitionsAsync(context);
        IReadOnlyList<FetchedOffset> committed = await instance.UseAsync(
            _ => instance.Offsets.FetchAsync(partitions),
            context.RequestAborted
        );
        await V2Json.AnswerAsync(
            context,
            new OffsetsBody([
                .. from each in committed
                where each.Offset != Offset.None
                select new OffsetBody(each.Partition.Topic, each.Partition.Partition, each.Offset.Value, each.Metadata),
            ])
        );
    }

    private async Task<List<TopicPartition>> ReadPartitionsAsync(HttpContext context) =>
        RequireDescribable(context, (await V2Body.ReadAsync<PartitionsBody>(context, options.Value.ConsumerPartitionsMax)).Partitions);

    /// <summary>As in Kafka, looking up the offsets of partitions requires the Describe permission.</summary>
    private List<TopicPartition> RequireDescribable(HttpContext context, IReadOnlyList<PartitionBody> given)
    {
        List<TopicPartition> partitions = V2Positions.PartitionsOf(given, options.Value.ConsumerPartitionsMax);
        foreach (string topic in partitions.Select(partition => partition.Topic).Distinct())
        {
            context.RequireTopic(AclOperation.Describe, topic);
        }
        return partitions;
    }

    private async Task SeekAsync(HttpContext context, long where)
    {
        ConsumerInstance instance = instances.Get(context);
        List<TopicPartition> partitions = await ReadPartitionsAsync(context);
        await SeekAsync(context, instance, await Task.WhenAll(partitions.Select(each => FindAsync(each, where, context.RequestAborted))));
    }

    // A time after the last record means the end.
    private async Task<(TopicPartition, Offset)> FindAsync(TopicPartition partition, long where, CancellationToken stop)
    {
        OffsetReply reply = await reads.FindOffsetAsync(partition, where, IsolationLevel.ReadCommitted, stop);
        return reply.Error switch
        {
            ErrorCode.None when reply.Offset == Offset.None && where >= 0 => await FindAsync(partition, OffsetTimestamps.Latest, stop),
            ErrorCode.None => (partition, reply.Offset),
            ErrorCode.UnknownTopicOrPartition => throw new RequestException(V2Errors.PartitionNotFound(partition)),
            _ => throw new RequestException(V2Errors.Of(reply.Error, reply.Message)),
        };
    }

    private static async Task SeekAsync(HttpContext context, ConsumerInstance instance, (TopicPartition, Offset)[] positions)
    {
        string? problem = await instance.UseAsync(_ => Task.FromResult(instance.State.Seek(positions)), context.RequestAborted);
        if (problem is not null)
        {
            RequestException.Throw(V2Errors.IllegalState(problem));
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }
}
