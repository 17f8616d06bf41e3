using System.Text;
using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Clocks;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Produces records in /v1. Every record of a request is checked before the first is written. Thread-safe.</summary>
internal sealed class RecordWriteResource(
    IGrainFactory grains,
    HeardTopics heard,
    PartitionAppenders appenders,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task<ProducedRecord> PostAsync(HttpContext context)
    {
        string topic = RequestParameters.WritableTopic(context);
        ProduceRecord record = RecordOf(await JsonBody.ReadAsync<RecordToProduce>(context), "The record");
        TopicProducer producer = await FindAsync(context, topic, [record]);
        ProduceOutcome outcome = await producer.AppendAsync(record, producer.Place(record));
        return outcome.Error is { } error ? throw new RequestException(WarnIfUnknown(error)) : ModelOf(topic, outcome);
    }

    public async Task<ProducedRecords> PostBatchAsync(HttpContext context)
    {
        string topic = RequestParameters.WritableTopic(context);
        int countMax = options.Value.ProduceRecordsMax;
        IReadOnlyList<RecordToProduce> given = (await JsonBody.ReadAsync<RecordsToProduce>(context, countMax)).Records;
        if (given.Count == 0 || given.Count > countMax)
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable(
                    $"There are {given.Count} records: expected 1 to {countMax} "
                        + $"({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceRecordsMax)})."
                )
            );
        }
        ProduceRecord[] records = [.. given.Select((record, index) => RecordOf(record, $"records[{index}]"))];
        TopicProducer producer = await FindAsync(context, topic, records);
        int[] partitions = [.. records.Select((record, index) => Place(producer, record, index))];
        ProduceOutcome[] outcomes = await Task.WhenAll(records.Zip(partitions, producer.AppendAsync));
        return Array.FindIndex(outcomes, outcome => outcome.Error is not null) is >= 0 and var first
            ? throw new RequestException(ErrorOf(outcomes, first))
            : new ProducedRecords([.. outcomes.Select(outcome => ModelOf(topic, outcome))]);
    }

    private static int Place(TopicProducer producer, ProduceRecord record, int index)
    {
        try
        {
            producer.RequireTimely(record);
            return producer.Place(record);
        }
        catch (RequestException refusal)
        {
            throw new RequestException(refusal.Error with { Detail = $"records[{index}]: {refusal.Error.Detail}" });
        }
    }

    // A repeated request would write the record again, so the client must decide.
    private static GatewayError WarnIfUnknown(GatewayError error) =>
        error.Status < StatusCodes.Status500InternalServerError
            ? error
            : error with
            {
                Detail = $"{error.Detail} The record may have been written.",
                IsRetriable = false,
            };

    private static GatewayError ErrorOf(ProduceOutcome[] outcomes, int first)
    {
        GatewayError error = WarnIfUnknown(outcomes[first].Error!);
        string[] results = Array.ConvertAll(outcomes, outcome => outcome.Error?.Code ?? ErrorCode.None.WireName());
        int written = outcomes.Count(outcome => outcome.Error is null);
        return error.With(problem => problem with { Results = results }) with
        {
            Detail = $"records[{first}]: {error.Detail} {written} of {outcomes.Length} records are committed; 'results' says which.",
        };
    }

    private static ProducedRecord ModelOf(string topic, ProduceOutcome outcome) =>
        new(topic, outcome.Partition, outcome.Offset.Value, outcome.TimestampMs);

    private static byte[]? BytesOf(string? text, byte[]? bytes, string name, string record) =>
        text is null ? bytes
        : bytes is null || Encoding.UTF8.GetBytes(text).SequenceEqual(bytes) ? Encoding.UTF8.GetBytes(text)
        : throw Refusal($"{record} has '{name}' and '{name}_base64', and they differ. Specify only one.");

    private static RequestException Refusal(string detail) => new(GatewayErrors.Unprocessable(detail));

    private ProduceRecord RecordOf(RecordToProduce record, string name)
    {
        if (record.LacksValue())
        {
            throw Refusal($"{name} has no 'value' or 'value_base64'. To write a tombstone, send \"value\":null.");
        }
        if (record.Timestamp is { } given && (given < 0 || GivenTimes.IsInSeconds(given)))
        {
            throw Refusal($"{name} has the timestamp {given}: expected milliseconds since 1970, not seconds.");
        }
        return new ProduceRecord(
            record.Partition,
            record.Timestamp ?? time.GetUtcNow().ToUnixTimeMilliseconds(),
            BytesOf(record.Key, record.KeyBase64, "key", name),
            BytesOf(record.Value, record.ValueBase64, "value", name),
            record.Headers is null
                ? []
                :
                [
                    .. record.Headers.Select(each =>
                        ProduceRecordParser.HeaderOf(
                            each.Name,
                            BytesOf(each.Value, each.ValueBase64?.ToArray(), "value", $"The header '{each.Name}'")
                        )
                    ),
                ],
            null,
            null
        );
    }

    // The remembered limits may have been raised since, so they never refuse a record.
    private async ValueTask<TopicProducer> FindAsync(HttpContext context, string name, ProduceRecord[] records)
    {
        return
            heard.FindRecent(name) is { } known
            && ProducerOf(known) is var producer
            && Array.TrueForAll(records, record => producer.Fits(record) && producer.IsTimely(record))
            ? producer
            : ProducerOf(await TopicLookup.DescribeOrCreateAsync(grains, context, name));

        TopicProducer ProducerOf(TopicDescription topic) =>
            new(context.Complete(topic), appenders, time, new SchemaResolver(context, name));
    }
}
