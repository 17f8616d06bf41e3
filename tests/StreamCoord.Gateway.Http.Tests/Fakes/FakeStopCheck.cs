using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>Broker 1 is needed, broker 2 is not, and no other exists.</summary>
internal sealed class FakeStopCheck : IStopCheck
{
    public Task<StopVerdict?> CheckAsync(NodeId broker) =>
        Task.FromResult(broker.Value > 2 ? null : new StopVerdict(broker.Value == 1 ? ["It is needed."] : [], []));
}
