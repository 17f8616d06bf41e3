using StreamCoord.Api.Models;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Inspects a partition's log: offset lookup by time, and integrity verification. Thread-safe.</summary>
internal sealed class PartitionInspectionResource(IGrainFactory grains, PartitionReads reads)
{
    /// <summary>GET …/offset?at=: the offset of the first record at or after a time.</summary>
    public async Task<PartitionOffset> FindOffsetAsync(HttpContext context)
    {
        var partition = new TopicPartition(RequestParameters.Topic(context), RequestParameters.Partition(context));
        long timestamp = RequestParameters.OptionalPosition(context, "at") ?? OffsetTimestamps.Latest;
        OffsetReply found = await reads.FindOffsetAsync(partition, timestamp, context.RequestAborted);
        RequestException.ThrowIfFailed(found.Error, found.Message);
        // Like Kafka's tools, return the end offset if all records are older.
        Offset offset =
            found.Offset != Offset.None
                ? found.Offset
                : await reads.RequireOffsetAsync(partition, OffsetTimestamps.Latest, context.RequestAborted);
        return new PartitionOffset(partition.Topic, partition.Partition, offset.Value);
    }

    /// <summary>GET …/verification: reads and checks every byte of the leader's log.</summary>
    public async Task<VerificationResult> VerifyAsync(HttpContext context)
    {
        VerifyReply reply = await TopicLookup
            .Leader(grains, RequestParameters.Topic(context), RequestParameters.Partition(context))
            .Verify();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        IEnumerable<DamagedOffsets> damage =
            from range in reply.Damage
            select new DamagedOffsets(range.From.Value, range.To.Value, range.File, range.PositionBytes, range.Reason);
        return new VerificationResult(reply.BatchCount, reply.SizeBytes, [.. damage]);
    }
}
