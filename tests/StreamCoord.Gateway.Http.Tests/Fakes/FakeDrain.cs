using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>Rejects draining broker 1 as the only broker. Reports remaining replicas for any other.</summary>
internal sealed class FakeDrain : IBrokerDrain
{
    public Task<DrainReply> DrainAsync(NodeId broker) =>
        Task.FromResult(
            broker == new NodeId(1)
                ? new DrainReply(ErrorCode.InvalidReplicationFactor, "There is no other.", 0)
                : new DrainReply(ErrorCode.None, null, broker.Value)
        );
}
