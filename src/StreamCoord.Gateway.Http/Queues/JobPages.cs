using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>Lists the unfinished records of a share group, one partition after the other.</summary>
internal sealed class JobPages(IShareJobs jobs, TimeProvider time)
{
    // A page ends after this time, even if it is short.
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    public static ApiParameter[] Parameters =>
        [
            new("limit", ParameterKind.Number, "The most jobs to list: 1 to 1000, default 50."),
            new("cursor", ParameterKind.Text, "The 'next' of the previous page."),
            new("value_bytes", ParameterKind.Number, "How much of each key and value to show: up to 4096."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter,
        ];

    /// <summary>Returns a page. <paramref name="complete"/> can add to each job, or leave it out by returning null.</summary>
    public async Task<QueuedJobs> ListAsync(
        HttpContext context,
        string groupId,
        IEnumerable<SharePartitionId> partitions,
        JobState[] states,
        Func<QueuedJob, RecordSlice?, QueuedJob?> complete
    )
    {
        (int limit, int bytesMax) = (RequestParameters.Number(context, "limit", 50, 1, 1_000), Previews.BytesMaxOf(context));
        (JobId? cursor, var decoder, long begun) = (CursorOf(context), new RecordDecoder(context), time.GetTimestamp());
        List<QueuedJob> page = [];
        foreach (SharePartitionId partition in partitions.SkipWhile(each => cursor is { } id && each.Named != id.Partition))
        {
            for (long? from = partition.Named == cursor?.Partition ? cursor.Value.Offset : 0; from is not null; )
            {
                if (page.Count == limit || time.GetElapsedTime(begun) > Patience)
                {
                    return new(page, $"{new JobId(partition.Named, from.Value)}");
                }
                JobList list = await jobs.ListAsync(groupId, partition, new(states, from.Value, limit - page.Count));
                RequestException.ThrowIfFailed(list.Error, list.Message);
                using RecordData data = list.Data;
                page.AddRange(
                    list.Read().Select(each => complete(Describe(partition, each.Job, each.Record), each.Record)).OfType<QueuedJob>()
                );
                from = list.Next;
            }
        }
        return new(page, null);

        QueuedJob Describe(SharePartitionId partition, ListedJob job, RecordSlice? record) =>
            new(
                $"{new JobId(partition.Named, job.Offset)}",
                $"{job.State}".ToLowerInvariant(),
                job.Deliveries,
                record is { } found ? Previews.Of(partition.Named, found, bytesMax, decoder) : null
            )
            {
                Due = job.DueMs,
                Worker = job.Holder,
            };
    }

    private static JobId? CursorOf(HttpContext context) =>
        RequestParameters.Query(context, "cursor") is { } text
            ? JobId.TryParse(text) ?? throw new RequestException(GatewayErrors.InvalidRequest("'cursor' must be the 'next' of a page."))
            : null;
}
