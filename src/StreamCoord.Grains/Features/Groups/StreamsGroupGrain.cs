using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Groups;

/// <summary>Forwards a streams group's calls to its coordinator. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("streams-group")]
internal sealed class StreamsGroupGrain(CoordinatorLocator leaders, ClientLimits? limits = null) : Grain, IStreamsGroupGrain
{
    private LedGrain<ILedConsumerGroupGrain> _led;

    private GrainStay Stay => field ??= new(this, limits);

    private string GroupId => field ??= this.GetPrimaryKeyString();

    public Task<StreamsHeartbeatReply> Heartbeat(StreamsHeartbeatRequest request) =>
        CallAsync(led => led.StreamsHeartbeat(request), StreamsHeartbeatReply.Refused);

    public Task ReportFailure(string reason) =>
        CallAsync(led => led.ReportStreamsFailure(reason), (error, message) => new GroupReply(error, message));

    public Task<StreamsGroupDescription> Describe() => CallAsync(led => led.DescribeStreams(), StreamsGroupDescription.Refused);

    private Task<T> CallAsync<T>(Func<ILedConsumerGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse) =>
        Stay.ForwardAsync(
            () => call(_led.On(leaders.OfCoordinator(CoordinatorTopics.ConsumerOffsets, GroupId), GroupId, GrainFactory)),
            refuse
        );
}
