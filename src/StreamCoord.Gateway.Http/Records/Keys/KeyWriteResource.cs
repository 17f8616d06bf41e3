using System.Text;
using StreamCoord.Api.Models;
using StreamCoord.Client;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Writes a key's value or tombstone. An append is repeated only if the leader has said that it wrote nothing, so 412 always means that
/// this request changed nothing. Thread-safe.
/// </summary>
internal sealed class KeyWriteResource(IGrainFactory grains, KeyLookup lookup, PartitionAppenders appenders, TimeProvider time)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    public async Task<KeyWrite> WriteAsync(HttpContext context)
    {
        string name = RequestParameters.WritableTopic(context);
        var condition = WriteCondition.Of(context.Request.Headers);
        RecordHeader[] headers = [.. context.Request.Query["header"].Select(text => HeaderOf(text!))];
        TopicDescription topic = context.Complete(await TopicLookup.DescribeAsync(grains, name));
        if (!TopicConfigs.HasKeyIndex(topic.Configs))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest(TopicConfigs.DescribeMissingKeyIndex(name)));
        }
        // The leader checks this too, but the ETag's partition may not exist.
        if (condition.Last?.TopicId is { } origin && origin != topic.TopicId)
        {
            RequestException.Throw(WriteCondition.FailForTopic(name));
        }
        byte[] key = await lookup.KeyOfAsync(context, name);
        byte[]? value = HttpMethods.IsPut(context.Request.Method) ? await ReadValueAsync(context, name) : null;
        (int partition, string source) = await PlaceAsync(context, topic, key, condition);
        ProduceOutcome outcome = await AppendAsync(
            context,
            topic,
            new ProduceRecord(partition, 0, key, value, headers, null, null),
            condition
        );
        string etag = new KeyTag(partition, outcome.Offset, topic.TopicId).ToString();
        context.Response.Headers.ETag = etag;
        context.Response.StatusCode =
            condition.HasValue == false && value is not null ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        return new KeyWrite(name, partition, outcome.Offset.Value, outcome.TimestampMs, etag, source);
    }

    private static RecordHeader HeaderOf(string text) =>
        text.Split('=', 2) switch
        {
            [AppendCondition.HeaderName, ..] => throw new RequestException(
                GatewayErrors.InvalidRequest(
                    $"The parameter header cannot set {AppendCondition.HeaderName}. Use If-Match or If-None-Match."
                )
            ),
            [var name, var value] => new RecordHeader(name, Encoding.UTF8.GetBytes(value)),
            _ => throw new RequestException(GatewayErrors.InvalidRequest($"The parameter header is '{text}': expected name=value.")),
        };

    // The web server bounds the body's size.
    private static async Task<byte[]> ReadValueAsync(HttpContext context, string topic)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        return await KeyLookup.EncodeValueAsync(context, topic, body.ToArray());
    }

    private async Task<(int Partition, string Source)> PlaceAsync(
        HttpContext context,
        TopicDescription topic,
        byte[] key,
        WriteCondition condition
    )
    {
        int? named = RequestParameters.OptionalPartition(context);
        if (condition.Last is { } tag && (named ?? tag.Partition) != tag.Partition)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest(
                    $"The ETag {tag} is of partition {tag.Partition}, but the parameter partition is {named}. Omit it."
                )
            );
        }
        if ((named ?? condition.Last?.Partition) is { } partition)
        {
            TopicLookup.RequirePartition(topic, partition);
            return (partition, named is null ? "etag" : "request");
        }
        return await lookup.ReadLatestAsync(topic.Name, key, null, context.RequestAborted) is { } last
            ? (last.Partition.Partition, "existing_key")
            : (Partitioner.ForKey(key, topic.Partitions.Count), "default_partitioner");
    }

    private async Task<ProduceOutcome> AppendAsync(
        HttpContext context,
        TopicDescription topic,
        ProduceRecord record,
        WriteCondition condition
    )
    {
        var producer = new TopicProducer(topic, appenders, time, new SchemaResolver(context, topic.Name));
        var partition = new TopicPartition(topic.Name, record.Partition!.Value);
        long start = time.GetTimestamp();
        while (true)
        {
            AppendCondition? check =
                condition.HasValue == true
                    ? await RequireValueAsync(partition, topic.TopicId, record.Key!, condition, context.RequestAborted)
                    : condition.ForAppend;
            ProduceOutcome outcome = await producer.ProduceAsync(
                record with
                {
                    TimestampMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
                    Headers = check is { } set ? [.. record.Headers, new(AppendCondition.HeaderName, set.ToHeaderValue())] : record.Headers,
                    NeedsKeyIndex = check is not null,
                    Origin = condition.Last?.TopicId,
                }
            );
            if (outcome.Error is not { } error)
            {
                return outcome;
            }
            if (outcome.Conflicts is [var conflict, ..] && condition.HasValue != true)
            {
                throw new RequestException(
                    conflict.IsOfAnotherTopic
                        ? WriteCondition.FailForTopic(topic.Name)
                        : condition.Fail(new(topic.Name, conflict.Partition ?? partition.Partition), topic.TopicId, conflict.Current)
                );
            }
            if (outcome is { Conflicts: null, IsUndecided: false })
            {
                throw new RequestException(WarnIfUnknown(error));
            }
            if (time.GetElapsedTime(start).TotalMilliseconds >= KeyLookup.PatienceMs)
            {
                throw new RequestException(
                    outcome.IsUndecided ? error : GatewayErrors.Unavailable("The key keeps changing, so nothing was written. Retry.")
                );
            }
            await Task.Delay(outcome.IsUndecided ? RetryDelay : TimeSpan.Zero, time, context.RequestAborted);
        }
    }

    // The leader has no condition for "any value", so this one names the current value.
    private async Task<AppendCondition> RequireValueAsync(
        TopicPartition partition,
        TopicId topicId,
        byte[] key,
        WriteCondition condition,
        CancellationToken stop
    )
    {
        ConsumedRecord? last = await lookup.ReadLatestAsync(partition.Topic, key, partition.Partition, stop);
        return last is { Value: not null, Offset: var offset }
            ? AppendCondition.KeyOffset(offset)
            : throw new RequestException(condition.Fail(partition, topicId, last?.Offset ?? Offset.None));
    }

    // Without Retry-After, because a repeated request could conflict with this one's own record.
    private static GatewayError WarnIfUnknown(GatewayError error) =>
        error.Status < StatusCodes.Status500InternalServerError
            ? error
            : error with
            {
                Detail = $"{error.Detail} The record may have been written, so read the key before you repeat the request.",
                IsRetriable = false,
            };
}
