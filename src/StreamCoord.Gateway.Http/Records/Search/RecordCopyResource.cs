using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// <c>POST /v1/records:copy</c>: appends the selected records to a topic, except those of aborted and open transactions. Not atomic.
/// </summary>
internal sealed class RecordCopyResource(
    IGrainFactory grains,
    RecordScans scans,
    StreamSlots slots,
    HttpQuotas quotas,
    IOptions<HttpGatewayOptions> options,
    TimeProvider time
)
{
    public async Task PostAsync(HttpContext context)
    {
        if (RequestParameters.Query(context, "target") is not { } name || context.Request.Query["topic"].Count == 0)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("Specify the parameters topic (the source) and target."));
        }
        context.RequireTopic(AclOperation.Write, RequestParameters.RequireWritable(RequestParameters.RequireValid(name)));
        using IDisposable slot = slots.Take();
        RecordScan scan = await scans.BeginAsync(context, IsolationLevel.ReadCommitted);
        var target = ImportTarget.Of(context.Complete(await TopicLookup.DescribeAsync(grains, name)), options.Value);
        var progress = new ImportProgress(target.PartitionCount);
        PartitionImport[] lanes =
        [
            .. Enumerable
                .Range(0, target.PartitionCount)
                .Select(p => new PartitionImport(p, TopicLookup.Leader(grains, name, p), progress)),
        ];
        using var batches = new ImportBatches(target, lanes, 0, progress);
        try
        {
            await CopyAsync(context, scan, target, batches);
        }
        catch (Exception failure) when (FailureTranslation.Expected(failure) is { } error)
        {
            await batches.AbandonAsync();
            long copied = lanes.Sum(lane => lane.RecordCount);
            throw new RequestException(
                error with
                {
                    Detail = $"{error.Detail} Records already copied: {copied}.",
                    Extensions = [("copied", copied)],
                    IsRetriable = false,
                }
            );
        }
        await JsonReply.WriteModelAsync(
            context,
            new CopyResult(lanes.Sum(lane => lane.RecordCount)) { Undecoded = scan.Tally.Undecoded, Warnings = scan.Progress.Warnings }
        );
    }

    private async Task CopyAsync(HttpContext context, RecordScan scan, ImportTarget target, ImportBatches batches)
    {
        TransferGuard guard = quotas.CreateGuard(context, RecordTransfer.In);
        while (!scan.IsComplete)
        {
            await guard.PassAsync(context.RequestAborted);
            context.RequireTopic(AclOperation.Write, target.Topic);
            TopicPartition source = scan.Partition;
            bool keepsPartition = (await TopicLookup.DescribeAsync(grains, source.Topic)).Partitions.Count == target.PartitionCount;

            // A record that is sent to its own topic again is a new event.
            long? timestampMs = source.Topic == target.Topic ? time.GetUtcNow().ToUnixTimeMilliseconds() : null;
            long takenBytes = 0;
            try
            {
                await scan.StepAsync(async record =>
                {
                    int partition =
                        !keepsPartition && record.Key is { } key
                            ? Partitioner.ForKey(key.Span, target.PartitionCount)
                            : source.Partition % target.PartitionCount;
                    RecordBatchBuilder batch = await batches.ForPartitionAsync(
                        partition,
                        RecordBatchBuilder.RecordSizeBytesMax(0, record.SizeBytes)
                    );
                    slots.Memory.Take(record.SizeBytes);
                    takenBytes += record.SizeBytes;
                    batch.AppendCopy(timestampMs ?? record.TimestampMs, record);
                    return true;
                });
                await batches.FinishAsync();
                guard.Count(takenBytes);
            }
            finally
            {
                slots.Memory.Return(takenBytes);
            }
        }
    }
}
