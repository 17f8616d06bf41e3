using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Topics;

/// <summary>Handles /v1/topics:replicate: raises the replication factor of all topics.</summary>
internal static class ReplicaIncreaseResource
{
    public static async Task<ReplicationProgress> PostAsync(HttpContext context)
    {
        if (!short.TryParse(context.Request.Query["factor"], NumberStyles.None, CultureInfo.InvariantCulture, out short factor))
        {
            throw new RequestException(GatewayErrors.InvalidRequest("'factor' must be a number of replicas, such as 3."));
        }
        ReplicaIncreaseReply reply = await context.RequestServices.GetRequiredService<IReplicaIncrease>().RaiseToAsync(factor);
        if (reply.Error != ErrorCode.None)
        {
            throw new RequestException(GatewayErrors.Of(reply.Error, reply.Message));
        }
        return new ReplicationProgress(reply.PartitionsLeft);
    }
}
