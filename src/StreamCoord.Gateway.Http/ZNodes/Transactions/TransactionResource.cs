using System.Text.Json;
using Microsoft.Extensions.Options;
using StreamCoord.Client;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>POST /v1/tx: writes records and changes znodes atomically. Thread-safe.</summary>
internal sealed class TransactionResource(
    IGrainFactory grains,
    TransactionProducers producers,
    ZNodeRequests requests,
    ZNodeOptions znodes,
    TimeProvider time,
    IOptions<HttpGatewayOptions> options
)
{
    public async Task PostAsync(HttpContext context)
    {
        JsonBody.RequireJson(context.Request);
        using JsonDocument document = await JsonDocument.ParseAsync(context.Request.Body, default, context.RequestAborted);
        TransactionBody body = TransactionBody.Read(
            document.RootElement,
            options.Value.ProduceBatchEntriesMax,
            znodes,
            time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        foreach (string topic in body.Records.Select(record => record.Topic).Distinct())
        {
            context.RequireTopic(AclOperation.Write, RequestParameters.RequireWritable(topic));
            await TopicLookup.DescribeOrCreateAsync(grains, context, topic);
        }
        var changes = new MultiOperation(body.Operations);
        ZNodeCaller caller = requests.WithUser(context, await requests.CallerAsync(context), changes);
        (ZNodeReply reply, List<Delivery> deliveries) = await producers.RunAsync(
            producer => CommitAsync(producer, body, caller),
            context.RequestAborted
        );
        await requests.RequireLoginAsync(context, caller, changes, reply);
        ZNodeRequests.Note(context, reply);
        DeliveryReport[] reports = new DeliveryReport[deliveries.Count];
        for (int i = 0; i < reports.Length; i++)
        {
            reports[i] = await deliveries[i].WaitAsync(context.RequestAborted);
        }
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer => Write(writer, body, reports, reply.Results ?? []));
    }

    // A started transaction runs to completion even if the client disconnects.
    private async Task<(ZNodeReply Reply, List<Delivery> Deliveries)> CommitAsync(
        Producer producer,
        TransactionBody body,
        ZNodeCaller caller
    )
    {
        try
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(CancellationToken.None);
            List<Delivery> deliveries = [];
            foreach ((string topic, ProduceRecord record) in body.Records)
            {
                var outgoing = OutgoingRecord.Of(record.Key, record.Value) with
                {
                    Partition = record.Partition,
                    TimestampMs = record.TimestampMs,
                    Headers = record.Headers,
                };
                deliveries.Add(await producer.SendAsync(topic, outgoing, CancellationToken.None));
            }
            return (
                await transaction.CommitAsync(multi => requests.AskAsync(caller, multi), body.Operations, CancellationToken.None),
                deliveries
            );
        }
        catch (StreamCoordException refusal)
        {
            throw new RequestException(GatewayErrors.Of(refusal.Code, refusal.Message));
        }
    }

    private static void Write(Utf8JsonWriter writer, TransactionBody body, DeliveryReport[] reports, IReadOnlyList<ZNodeReply> results)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("records");
        foreach (DeliveryReport report in reports)
        {
            writer.WriteStartObject();
            writer.WriteString("topic", report.Partition.Topic);
            writer.WriteNumber("partition_id", report.Partition.Partition);
            writer.WriteNumber("offset", report.Offset.Value);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
        ZNodeJson.WriteResults(writer, body.Operations, results);
        writer.WriteEndObject();
    }
}
