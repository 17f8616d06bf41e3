using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Gateway.Http.Schemas;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// POST /topics/{topic} and /topics/{topic}/partitions/{partition} (v2): produces base64 or JSON records. A malformed request writes
/// nothing; otherwise each record has its own result. Thread-safe.
/// </summary>
internal sealed class V2ProduceResource(
    IGrainFactory grains,
    PartitionAppenders appenders,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task PostAsync(HttpContext context)
    {
        (string name, EmbeddedFormat format) = Begin(context);
        TopicDescription topic = await V2Topics.DescribeOrCreateAsync(grains, context, name);
        await ProduceAsync(context, topic, format, null);
    }

    public async Task PostToPartitionAsync(HttpContext context)
    {
        (string name, EmbeddedFormat format) = Begin(context);
        TopicDescription topic = await V2Topics.DescribeOrCreateAsync(grains, context, name);
        await ProduceAsync(context, topic, format, V2Topics.PartitionOf(context, topic).Partition);
    }

    private static (string Topic, EmbeddedFormat Format) Begin(HttpContext context)
    {
        _ = V2Topics.NameOf(context);
        EmbeddedFormat format = MediaTypes.RecordsOf(context.Request);
        _ = MediaTypes.AnswerTo(context.Request);
        return (RequestParameters.WritableTopic(context), format);
    }

    private async Task ProduceAsync(HttpContext context, TopicDescription topic, EmbeddedFormat format, int? partition)
    {
        V2Records body = JsonBody.Require(await JsonBody.TryReadAsync<V2Records>(context, options.Value.ProduceRecordsMax));
        var schemas = new SchemaResolver(context, topic.Name);
        RecordEncoders encoders = format.ToSchemaType() is { } type
            ? await schemas.ResolveAsync(
                SchemaChoice.OfV2(isKey: true, type, body.KeySchemaId, body.KeySchema),
                SchemaChoice.OfV2(isKey: false, type, body.ValueSchemaId, body.ValueSchema)
            )
            : default;
        List<ProduceRecord> records = V2RecordParser.Parse(
            body.Records,
            format,
            partition,
            options.Value.ProduceRecordsMax,
            time.GetUtcNow().ToUnixTimeMilliseconds(),
            encoders
        );
        var producer = new TopicProducer(context.Complete(topic), appenders, time, schemas);
        ProduceOutcome[] outcomes = await Task.WhenAll(records.Select(producer.ProduceAsync));
        await V2Json.AnswerAsync(
            context,
            new V2Reports([.. outcomes.Select(ReportOf)], encoders.Key?.Version.Id, encoders.Value?.Version.Id)
        );
    }

    private static V2Report ReportOf(ProduceOutcome outcome) =>
        outcome.Error is { } error
            ? new(null, null, error.ConfluentCode, error.Detail)
            : new(outcome.Partition, outcome.Offset.Value, null, null);
}
