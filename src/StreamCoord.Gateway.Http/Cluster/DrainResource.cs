using StreamCoord.Api.Models;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v1/brokers/{broker}/drain: moves all replicas off a broker. Thread-safe.</summary>
internal sealed class DrainResource(IBrokerDrain drain)
{
    public async Task<DrainProgress> PostAsync(HttpContext context)
    {
        NodeId broker = RequestParameters.Broker(context);
        bool lowersFactor = RequestParameters.Choice(context, "lower_replication", "false", "true") == "true";
        DrainReply reply = await (lowersFactor ? drain.ShrinkAsync(broker) : drain.DrainAsync(broker));
        if (reply.Error != ErrorCode.None)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message));
        }
        return new DrainProgress(broker.Value, reply.PartitionsLeft);
    }
}
