using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Produces the records of one request to one topic. Used by one request.</summary>
internal sealed class TopicProducer(TopicDescription topic, PartitionAppenders appenders, TimeProvider time, SchemaResolver schemas)
{
    private readonly int _batchBytesMax = (int)TopicConfigs.Number(topic.Configs, TopicConfigs.MaxMessageBytes);
    private readonly long _afterMsMax = TopicConfigs.Number(topic.Configs, TopicConfigs.MessageTimestampAfterMaxMs);
    private readonly long _beforeMsMax = TopicConfigs.Number(topic.Configs, TopicConfigs.MessageTimestampBeforeMaxMs);

    /// <summary>Queues a v3 record, and returns the task of its outcome. Await each call before the next, to keep the order.</summary>
    public async ValueTask<Task<ProduceOutcome>> EnqueueAsync(V3Record json)
    {
        try
        {
            RecordEncoders encoders = await schemas.ResolveAsync(
                SchemaChoice.OfV3(json.Key, isKey: true),
                SchemaChoice.OfV3(json.Value, isKey: false)
            );
            return ProduceAsync(ProduceRecordParser.Parse(json, time.GetUtcNow().ToUnixTimeMilliseconds(), encoders));
        }
        catch (RequestException exception)
        {
            return Task.FromResult(ProduceOutcome.Failed(exception.Error));
        }
        catch (InvalidOperationException)
        {
            return Task.FromResult(
                ProduceOutcome.Failed(GatewayErrors.InvalidRequest("Bad Request: The record holds text that is not valid UTF-8 or UTF-16."))
            );
        }
    }

    /// <summary>Produces a parsed record, with the same guarantees.</summary>
    public Task<ProduceOutcome> ProduceAsync(ProduceRecord record)
    {
        try
        {
            return AppendAsync(record, Place(record));
        }
        catch (RequestException exception)
        {
            return Task.FromResult(ProduceOutcome.Failed(exception.Error));
        }
    }

    /// <summary>Returns a record's partition.</summary>
    /// <exception cref="RequestException">The record is too large, or names a partition that the topic does not have.</exception>
    public int Place(ProduceRecord record)
    {
        RequireFit(record);
        return PartitionOf(record);
    }

    public bool Fits(ProduceRecord record) => BatchLayout.HeaderSizeBytes + record.SizeBytesMax <= _batchBytesMax;

    public bool IsTimely(ProduceRecord record) =>
        time.GetUtcNow().ToUnixTimeMilliseconds() is var nowMs
        && (
            (record.TimestampMs - nowMs <= _afterMsMax && nowMs - record.TimestampMs <= _beforeMsMax)
            || topic.Configs.GetValueOrDefault(TopicConfigs.MessageTimestampType) == "LogAppendTime"
        );

    /// <summary>Refuses a timestamp that the leader would refuse only after other partitions have written their records.</summary>
    public void RequireTimely(ProduceRecord record)
    {
        if (!IsTimely(record))
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.InvalidTimestamp,
                    $"The timestamp {record.TimestampMs} is further from now than the topic allows. Use milliseconds since 1970."
                )
            );
        }
    }

    public async Task<ProduceOutcome> AppendAsync(ProduceRecord record, int partition) =>
        ProduceOutcome.Of(
            record,
            partition,
            await appenders.AppendAsync(new(topic.Name, partition), topic.TopicId, new(record, _batchBytesMax))
        );

    private void RequireFit(ProduceRecord record)
    {
        long sizeBytes = BatchLayout.HeaderSizeBytes + record.SizeBytesMax;
        if (!Fits(record))
        {
            RequestException.Throw(
                GatewayErrors.TooLarge(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"The record needs up to {sizeBytes} bytes, but the topic's max.message.bytes allows {_batchBytesMax}. "
                            + $"Send a smaller record or raise the limit."
                    )
                )
            );
        }
    }

    private int PartitionOf(ProduceRecord record)
    {
        if (record.Partition is { } asked)
        {
            TopicLookup.RequirePartition(topic, asked);
            return asked;
        }
        return record.Key is { } key ? Partitioner.ForKey(key, topic.Partitions.Count) : appenders.NextPartition(topic.Partitions.Count);
    }
}
