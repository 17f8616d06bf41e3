using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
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
    public async Task<TransactionResult> PostAsync(HttpContext context)
    {
        TransactionBody body = await JsonBody.ReadAsync<TransactionBody>(context, znodes.MultiOperationsMax);
        if (body.Records.Count > options.Value.ProduceBatchEntriesMax)
        {
            RequestException.Throw(
                GatewayErrors.Unprocessable(
                    $"The transaction has {body.Records.Count} records: the limit is {options.Value.ProduceBatchEntriesMax} "
                        + $"({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceBatchEntriesMax)})."
                )
            );
        }
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        (string, ProduceRecord)[] records = [.. body.Records.Select(record => (record.Topic, ProduceRecordParser.Parse(record, nowMs)))];
        var changes = new MultiOperation(MultiBody.OperationsOf(body.Ops, znodes));
        foreach (string topic in body.Records.Select(record => record.Topic).Distinct())
        {
            context.RequireTopic(AclOperation.Write, RequestParameters.RequireWritable(RequestParameters.RequireValid(topic)));
            await TopicLookup.DescribeOrCreateAsync(grains, context, topic);
        }
        ZNodeCaller caller = requests.WithUser(context, await requests.CallerAsync(context), changes);
        (ZNodeReply reply, List<Delivery> deliveries) = await producers.RunAsync(
            producer => CommitAsync(producer, records, changes, caller),
            context.RequestAborted
        );
        await requests.RequireLoginAsync(context, caller, changes, reply);
        ZNodeRequests.Note(context, reply);
        List<TransactionOffset> offsets = [];
        foreach (Delivery delivery in deliveries)
        {
            DeliveryReport report = await delivery.WaitAsync(context.RequestAborted);
            offsets.Add(new(report.Partition.Topic, report.Partition.Partition, report.Offset.Value));
        }
        return new TransactionResult(offsets, MultiBody.ResultsOf(body.Ops, reply));
    }

    // A started transaction runs to completion even if the client disconnects.
    private async Task<(ZNodeReply Reply, List<Delivery> Deliveries)> CommitAsync(
        Producer producer,
        (string, ProduceRecord)[] records,
        MultiOperation changes,
        ZNodeCaller caller
    )
    {
        try
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(CancellationToken.None);
            List<Delivery> deliveries = [];
            foreach ((string topic, ProduceRecord record) in records)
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
                await transaction.CommitAsync(multi => requests.AskAsync(caller, multi), changes.Operations, CancellationToken.None),
                deliveries
            );
        }
        catch (StreamCoordException refusal)
        {
            throw new RequestException(GatewayErrors.Of(refusal.Code, refusal.Message));
        }
    }
}
