using Orleans.Concurrency;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Capabilities;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Groups;

/// <summary>Forwards a streams group's calls to its coordinator, unless that silo is too old to decode them. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType("streams-group")]
internal sealed class StreamsGroupGrain(
    CoordinatorLocator leaders,
    CapabilityGate capabilities,
    MetadataStart start,
    Attempts attempts,
    ClientLimits? limits = null
) : Grain, IStreamsGroupGrain
{
    private static readonly CapabilityUse Use = GroupsFeature.StreamsGroups.For("A streams group");

    private LedGrain<ILedConsumerGroupGrain> _led;

    private GrainStay Stay => field ??= new(this, limits);

    private string GroupId => field ??= this.GetPrimaryKeyString();

    public async Task<StreamsHeartbeatReply> Heartbeat(StreamsHeartbeatRequest request)
    {
        if (request.Epoch == GroupEpoch.Joining)
        {
            bool hasStarted = start.Done.IsCompletedSuccessfully;
            if (capabilities.FindObstacle(Use) is { } obstacle)
            {
                // Until the records are read, every silo that is down seems older. Kafka Streams would not retry that refusal.
                return hasStarted
                    ? StreamsHeartbeatReply.Refused(ErrorCode.InvalidRequest, obstacle)
                    : StreamsHeartbeatReply.Refused(ErrorCode.CoordinatorLoadInProgress, "The silo is starting. Try again.");
            }
            if (await attempts.TryAsync(() => capabilities.RecordAsync(Use)) is { } failure)
            {
                return StreamsHeartbeatReply.Refused(ErrorCode.CoordinatorNotAvailable, failure);
            }
        }
        return await CallAsync(led => led.StreamsHeartbeat(request), StreamsHeartbeatReply.Refused, ErrorCode.CoordinatorNotAvailable);
    }

    public Task ReportFailure(string reason) =>
        CallAsync(led => led.ReportStreamsFailure(reason), (error, message) => new GroupReply(error, message), ErrorCode.GroupIdNotFound);

    public Task<StreamsGroupDescription> Describe() =>
        CallAsync(led => led.DescribeStreams(), StreamsGroupDescription.Refused, ErrorCode.GroupIdNotFound);

    private Task<T> CallAsync<T>(Func<ILedConsumerGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse, ErrorCode ifOlder)
    {
        NodeId node = leaders.OfCoordinator(CoordinatorTopics.ConsumerOffsets, GroupId);
        return capabilities.IsOlder(node, Use.Capability)
            ? Task.FromResult(refuse(ifOlder, $"Node {node} coordinates group '{GroupId}', and has no streams groups. Upgrade it."))
            : Stay.ForwardAsync(() => call(_led.On(node, GroupId, GrainFactory)), refuse);
    }
}
