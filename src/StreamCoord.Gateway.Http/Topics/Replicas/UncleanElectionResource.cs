using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>
/// /v1/topics/{topic}/partitions/{partition}/unclean-election: the last resort for a partition without in-sync replicas. Thread-safe.
/// </summary>
internal sealed class UncleanElectionResource(IGrainFactory grains, IUncleanElection elections)
{
    public async Task PostAsync(HttpContext context)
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
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
        {
            writer.WriteStartObject();
            writer.WriteBoolean("elected", acceptLoss);
            writer.WriteNumber("broker_id", reply.Leader!.Value.Value);
            writer.WriteNumber("end_offset", reply.EndOffset.Value);
            writer.WriteString("message", reply.Message);
            writer.WriteEndObject();
        });
    }
}
