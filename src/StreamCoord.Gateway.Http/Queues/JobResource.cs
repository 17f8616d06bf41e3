using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Takes and answers jobs. A receipt names the record and its holder, so any silo can take the answer.</summary>
internal sealed class JobResource(IGrainFactory grains)
{
    public async Task<TakenJobs> TakeAsync(HttpContext context)
    {
        (string topic, IQueueGrain queue, var decoder) = (RequestParameters.Topic(context), QueueOf(context), new RecordDecoder(context));
        var request = new TakeRequest(
            $"{Guid.NewGuid():N}",
            RequestParameters.Number(context, "limit", 1, 1, 1_000),
            RequestMemory.SmallBytesMax,
            RequestParameters.Number(context, "wait_ms", 0, 0, FetchRequest.MaxWaitMsLimit)
        )
        {
            StartsAtEarliest = true,
        };
        Task<TakeReply> taking = queue.Take(topic, request);
        await using CancellationTokenRegistration left = context.RequestAborted.Register(() =>
            queue.Take(topic, request with { RecordsMax = 0, WaitMs = 0 }).Ignore()
        );
        TakeReply reply = await taking;
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        List<TakenJob> jobs = [];
        foreach (TakenRecords taken in reply.Partitions)
        {
            using RecordData data = taken.Data;
            foreach ((RecordSlice record, int deliveryCount) in taken.Read())
            {
                string receipt = $"{request.MemberId}:{new JobId(taken.Partition.Named, record.Offset.Value)}";
                jobs.Add(new(receipt, deliveryCount, Previews.Of(taken.Partition.Named, record, int.MaxValue, decoder)));
            }
        }
        if (context.RequestAborted.IsCancellationRequested)
        {
            // No worker has seen the jobs, so this delivery does not count.
            await Task.WhenAll(
                from taken in reply.Partitions
                let returns = taken.Acquired.Select(range => new Acknowledgement(range.First, range.Last, AcknowledgeType.Return))
                select queue.Acknowledge(taken.Partition.Named, request.MemberId, [.. returns])
            );
        }
        return new(jobs, reply.LockMs);
    }

    public async Task AnswerAsync(HttpContext context, AcknowledgeType type)
    {
        JobAnswer answer = await JsonBody.ReadAsync<JobAnswer>(context);
        if (answer.Receipt?.Split(':', 2) is not [var memberId, var id] || JobId.TryParse(id) is not (var partition, var offset))
        {
            throw new RequestException(GatewayErrors.InvalidRequest("'receipt' must be the receipt that came with the job."));
        }
        context.RequireTopic(AclOperation.Read, partition.Topic);
        GroupReply reply = await QueueOf(context)
            .Acknowledge(partition, memberId, [new(offset, offset, type, answer.DelayMs, answer.Reason) { IsStrict = true }]);
        if (reply.Error is ErrorCode.InvalidRecordState or ErrorCode.OffsetOutOfRange)
        {
            throw new RequestException(GatewayErrors.Of(ErrorCode.InvalidRecordState, $"Job {id} was not changed. {reply.Message}"));
        }
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private IQueueGrain QueueOf(HttpContext context) => grains.GetGrain<IQueueGrain>(RequestParameters.Group(context));
}
