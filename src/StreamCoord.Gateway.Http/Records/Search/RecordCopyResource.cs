using Microsoft.Extensions.Options;
using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// <c>POST /v1/records:copy</c>: appends the selected committed records to a topic. Not atomic.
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
        scan.RequireWhole();
        await RefuseExpiredAsync(context, target);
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
                error.With(problem => problem with { Copied = copied }) with
                {
                    Detail = $"{error.Detail} Records already copied: {copied}.",
                    IsRetriable = false,
                }
            );
        }
        await JsonReply.WriteModelAsync(
            context,
            new CopyResult(lanes.Sum(lane => lane.RecordCount)) { Undecoded = scan.Tally.Undecoded, Warnings = scan.Progress.Warnings }
        );
    }

    // The oldest records are checked first, so that the usual refusal leaves no partial copy, which a retry would duplicate.
    private async Task RefuseExpiredAsync(HttpContext context, ImportTarget target)
    {
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        if (target.RetentionMs < 0 || target.RetentionMs >= nowMs)
        {
            return;
        }
        RecordScan oldest = await scans.BeginAsync(context, IsolationLevel.ReadCommitted, untilMs: nowMs - target.RetentionMs);
        while (!oldest.IsComplete)
        {
            await oldest.StepAsync(record =>
            {
                _ = TimestampOf(oldest.Partition, record, target, nowMs);
                return new(true);
            });
        }
    }

    // A record that is sent to its own topic again is a new event.
    private static long TimestampOf(TopicPartition source, in RecordSlice record, ImportTarget target, long nowMs) =>
        source.Topic == target.Topic ? nowMs
        : target.FindExpiry(record.TimestampMs, nowMs) is { } refusal
            ? throw new RequestException(refusal with { Detail = $"Offset {record.Offset} of {source}: {refusal.Detail}" })
        : record.TimestampMs;

    private async Task CopyAsync(HttpContext context, RecordScan scan, ImportTarget target, ImportBatches batches)
    {
        TransferGuard guard = quotas.CreateGuard(context, RecordTransfer.In);
        while (!scan.IsComplete)
        {
            await guard.PassAsync(context.RequestAborted);
            context.RequireTopic(AclOperation.Write, target.Topic);
            TopicPartition source = scan.Partition;
            int sourceCount = scan.PartitionCounts[source.Topic];
            long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            long takenBytes = 0;
            try
            {
                await scan.StepAsync(async record =>
                {
                    long timestampMs = TimestampOf(source, record, target, nowMs);
                    int partition = target.Place(source.Partition, sourceCount, record.Key is { } key ? key.Span : NullableBytes.Null);
                    RecordBatchBuilder batch = await batches.ForPartitionAsync(
                        partition,
                        RecordBatchBuilder.RecordSizeBytesMax(0, record.SizeBytes)
                    );
                    slots.Memory.Take(record.SizeBytes);
                    takenBytes += record.SizeBytes;
                    batch.AppendCopy(timestampMs, record);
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
