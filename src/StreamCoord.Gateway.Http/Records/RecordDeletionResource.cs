using System.Globalization;
using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>DELETE /v1/topics/{topic}/partitions/{partition}/records?before=: deletes a partition's oldest records. Thread-safe.</summary>
internal sealed class RecordDeletionResource(IGrainFactory grains)
{
    public async Task<PartitionStart> DeleteAsync(HttpContext context)
    {
        string name = RequestParameters.WritableTopic(context);
        int partition = RequestParameters.Partition(context);
        if (!long.TryParse(RequestParameters.Query(context, "before"), NumberStyles.None, CultureInfo.InvariantCulture, out long before))
        {
            RequestException.Throw(GatewayErrors.InvalidRequest("The parameter before is required: the first offset to keep."));
        }
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, name);
        ExpectedTopicId.Require(context, name, topic.TopicId);
        TopicLookup.RequirePartition(topic, partition);
        if (TopicConfigs.IsOnlyCompacted(context.Complete(topic).Configs))
        {
            RequestException.Throw(
                GatewayErrors.Of(
                    ErrorCode.PolicyViolation,
                    $"Cannot delete records from '{name}' because its cleanup.policy is compact. "
                        + $"Write tombstones, or add 'delete' to the policy."
                )
            );
        }
        DeleteRecordsReply reply = await new TopicHandle(grains, topic).DeleteRecordsAsync(partition, new Offset(before));
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        return new PartitionStart(name, partition, reply.LogStartOffset.Value);
    }
}
