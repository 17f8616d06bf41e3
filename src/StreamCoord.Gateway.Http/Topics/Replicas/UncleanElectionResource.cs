using StreamCoord.Api.Models;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>
/// /v1/topics/{topic}/partitions/{partition}/unclean-election: the last resort for a partition without in-sync replicas. Thread-safe.
/// </summary>
internal sealed class UncleanElectionResource(IGrainFactory grains, IUncleanElection elections)
{
    public async Task<UncleanElectionResult> PostAsync(HttpContext context)
    {
        TopicDescription topic = await TopicLookup.DescribeAsync(grains, RequestParameters.Topic(context));
        int partition = RequestParameters.Partition(context);
        TopicLookup.RequirePartition(topic, partition);
        bool acceptLoss = RequestParameters.Query(context, "accept_loss") == "true";
        UncleanElectionReply reply = await elections.ElectAsync(topic.TopicId, partition, acceptLoss);
        if (reply.Error != ErrorCode.None)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message));
        }
        return new UncleanElectionResult(acceptLoss, reply.Leader!.Value.Value, reply.EndOffset.Value, reply.Message);
    }

    public async Task<Page<PartitionElection>> PostAllAsync(HttpContext context)
    {
        PartitionElection[] all =
        [
            .. from each in await elections.ElectAllAsync(RequestParameters.Query(context, "accept_loss") == "true")
            orderby each.Partition.Topic, each.Partition.Partition
            select new PartitionElection(
                each.Partition.Topic,
                each.Partition.Partition,
                each.Reply.Error != ErrorCode.None,
                each.Reply.Message
            ),
        ];
        return new(all, all.Length);
    }
}
