using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v1/brokers/{broker}/drain: moves all replicas off a broker. Thread-safe.</summary>
internal sealed class DrainResource(IBrokerDrain drain)
{
    public async Task PostAsync(HttpContext context)
    {
        NodeId broker = RequestParameters.Broker(context);
        DrainReply reply = await drain.DrainAsync(broker);
        if (reply.Error != ErrorCode.None)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message));
        }
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
        {
            writer.WriteStartObject();
            writer.WriteNumber("broker_id", broker.Value);
            writer.WriteNumber("partitions_left", reply.PartitionsLeft);
            writer.WriteEndObject();
        });
    }
}
