using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns the cluster id and its brokers.</summary>
internal sealed class DescribeClusterHandler(ClusterIdentity identity, IBrokers brokers)
    : ApiHandler<DescribeClusterRequest, DescribeClusterResponse>
{
    private const sbyte BrokerEndpoints = 1;
    private const sbyte ControllerEndpoints = 2;

    /// <inheritdoc/>
    protected override Task<DescribeClusterResponse> HandleAsync(DescribeClusterRequest request, KafkaRequestContext context)
    {
        var reachable = new ListenerBrokers(brokers, context.Client.Listener);
        return Task.FromResult(
            request.EndpointType == BrokerEndpoints
                ? new DescribeClusterResponse
                {
                    EndpointType = BrokerEndpoints,
                    ClusterId = identity.ClusterId,
                    ControllerId = (reachable.Controller ?? identity.NodeId).Value,
                    ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations
                        ? context.Access.ClusterOperations()
                        : int.MinValue,
                    Brokers =
                    [
                        .. reachable.Alive.Select(broker => new DescribeClusterResponse.DescribeClusterBroker
                        {
                            BrokerId = broker.NodeId.Value,
                            Host = broker.Host,
                            Port = broker.Port,
                            Rack = broker.Rack,
                        }),
                    ],
                }
                : new DescribeClusterResponse
                {
                    ErrorCode = (short)(
                        request.EndpointType == ControllerEndpoints ? ErrorCode.MismatchedEndpointType : ErrorCode.UnsupportedEndpointType
                    ),
                    ErrorMessage =
                        "Only broker endpoints are supported. Use --bootstrap-server or bootstrap.servers with the same address.",
                    EndpointType = request.EndpointType,
                }
        );
    }
}
