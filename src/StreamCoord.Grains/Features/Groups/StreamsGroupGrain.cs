using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>Forwards a streams group's calls to its coordinator, unless that silo is too old to decode them. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("streams-group"), Capability(StreamsGroupSupport.Capability)]
internal sealed class StreamsGroupGrain(CoordinatorLocator leaders, StreamsGroupSupport support) : Grain, IStreamsGroupGrain
{
    private LedGrain<ILedConsumerGroupGrain> _led;

    private string GroupId => field ??= this.GetPrimaryKeyString();

    public Task<StreamsHeartbeatReply> Heartbeat(StreamsHeartbeatRequest request) =>
        request.Epoch == GroupEpoch.Joining && support.Check("A streams group") is { } problem
            ? Task.FromResult(StreamsHeartbeatReply.Refused(ErrorCode.InvalidRequest, problem))
            : CallAsync(led => led.StreamsHeartbeat(request), StreamsHeartbeatReply.Refused, ErrorCode.CoordinatorNotAvailable);

    public Task ReportFailure(string reason) =>
        CallAsync(led => led.ReportStreamsFailure(reason), (error, message) => new GroupReply(error, message), ErrorCode.GroupIdNotFound);

    public Task<StreamsGroupDescription> Describe() =>
        CallAsync(led => led.DescribeStreams(), StreamsGroupDescription.Refused, ErrorCode.GroupIdNotFound);

    private Task<T> CallAsync<T>(Func<ILedConsumerGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse, ErrorCode ifOlder)
    {
        NodeId node = leaders.OfCoordinator(CoordinatorTopics.ConsumerOffsets, GroupId);
        return support.OlderNodes.Contains(node)
            ? Task.FromResult(refuse(ifOlder, $"Node {node} coordinates group '{GroupId}', and has no streams groups. Upgrade it."))
            : CoordinatorCalls.RunAsync(() => call(_led.On(node, GroupId, GrainFactory)), refuse);
    }
}
