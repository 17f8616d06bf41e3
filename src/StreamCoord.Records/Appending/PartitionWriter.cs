using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>Appends batches to one partition of one topic, never to the next topic of that name. Thread-safe.</summary>
internal sealed partial class PartitionWriter(IGrainFactory grains, TopicPartition partition, TopicId topicId, ILogger logger)
{
    private const int BatchBytesWanted = 512 * 1024;

    private readonly IPartitionGrain _leader = grains.GetGrain<IPartitionGrain>(partition.ToString());

    /// <summary>Returns true if a batch may grow to this size, without its header. A single record may exceed it.</summary>
    public static bool Fits(long recordsBytes, int batchBytesMax) =>
        BatchLayout.HeaderSizeBytes + recordsBytes <= Math.Min(BatchBytesWanted, batchBytesMax);

    /// <summary>Makes one attempt with one batch. Never throws: a call without a response gets a reply that says so.</summary>
    public async Task<AppendReply> AppendAsync(IReadOnlyList<NewRecord> records)
    {
        try
        {
            RecordData data = Build(records);
            AppendReply reply = await _leader.Append(
                new AppendRequest(data, RequiredAcks.All)
                {
                    Conditions = records.Any(record => record.NeedsKeyIndex) ? ConditionHandling.Required : ConditionHandling.IfIndexed,
                    Writer = Origin.Current.Writer,
                    Origins = OriginsOf(records),
                    TopicId = topicId,
                }
            );
            data.Dispose();
            return reply;
        }
        catch (Exception failure) when (failure.IsUnavailable() || failure is OutOfMemoryException)
        {
            return AppendReply.Refused(
                ErrorCode.RequestTimedOut,
                $"{partition} did not respond, because its silo is starting, stopping, overloaded or unreachable. Try again."
            );
        }
#pragma warning disable CA1031 // Other callers' records wait for this reply.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogBug(logger, failure, partition);
            return AppendReply.Refused(ErrorCode.UnknownServerError, "Internal server error. See the server log for details.");
        }
    }

    private static ConditionOrigin[]? OriginsOf(IReadOnlyList<NewRecord> records) =>
        records.Any(record => record.Origin is not null)
            ?
            [
                .. from each in records.Index()
                let origin = each.Item.Origin
                where origin is not null
                select new ConditionOrigin(each.Index, origin.Value),
            ]
            : null;

    private static RecordData Build(IReadOnlyList<NewRecord> records)
    {
        using var builder = new RecordBatchBuilder();
        foreach (NewRecord record in records)
        {
            builder.Append(record.TimestampMs, record.Key, record.Value, record.Headers);
        }
        return builder.Build();
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "An append to partition {Partition} failed.")]
    private static partial void LogBug(ILogger logger, Exception exception, TopicPartition partition);
}
