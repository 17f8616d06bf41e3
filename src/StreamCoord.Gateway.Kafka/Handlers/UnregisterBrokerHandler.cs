using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Unregisters a permanently stopped broker. This is a no-op, because a broker is registered only while it runs.</summary>
internal sealed class UnregisterBrokerHandler(IGrainFactory grains, IBrokers brokers)
    : ApiHandler<UnregisterBrokerRequest, UnregisterBrokerResponse>
{
    /// <inheritdoc/>
    protected override async Task<UnregisterBrokerResponse> HandleAsync(UnregisterBrokerRequest request, KafkaRequestContext context)
    {
        var node = new NodeId(request.BrokerId);
        (ErrorCode error, string? message) =
            !context.Access.AllowsCluster(AclOperation.Alter) ? (ErrorCode.ClusterAuthorizationFailed, Access.Refusal(AclOperation.Alter))
            : brokers.Find(node) is not null ? (ErrorCode.InvalidRequest, $"Broker {node} is running. Stop it first.")
            : await IsUnknownAsync(node) ? (ErrorCode.BrokerIdNotRegistered, $"The cluster has no broker {node}.")
            : (ErrorCode.None, null);
        return new UnregisterBrokerResponse { ErrorCode = (short)error, ErrorMessage = message };
    }

    // Every broker has a replica of the tree's log until it is removed from the cluster.
    private async Task<bool> IsUnknownAsync(NodeId node) =>
        (await TopicLookup.FindAsync(grains, IZNodeTreeGrain.TreeName)).Topic?.Partitions[0].Replicas.Contains(node) == false;
}
