using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Forwards a share group's calls from this silo to its coordinator. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType(IShareGroupGrain.GrainType)]
internal sealed class ShareGroupGrain(ShareRoutes routes) : Grain, IShareGroupGrain
{
    private string GroupId => this.GetPrimaryKeyString();

    public Task<ConsumerHeartbeatReply> Heartbeat(ConsumerHeartbeatRequest request) =>
        routes.ToCoordinatorAsync(GroupId, led => led.Heartbeat(request), ConsumerHeartbeatReply.Refused);

    public Task<ConsumerGroupDescription> Describe() =>
        routes.ToCoordinatorAsync(
            GroupId,
            led => led.Describe(),
            (error, message) => ConsumerGroupDescription.Refused(error, message, GroupId)
        );

    public Task<ShareProgressReply> DescribeProgress() =>
        routes.ToCoordinatorAsync(GroupId, led => led.DescribeProgress(), ShareProgressReply.Refused);

    public Task<OffsetsReply> Reset(IReadOnlyList<OffsetToCommit> offsets) =>
        routes.ToCoordinatorAsync(GroupId, led => led.Reset(offsets), OffsetsReply.Refused);

    public Task<GroupReply> Forget(string topic) =>
        routes.ToCoordinatorAsync(GroupId, led => led.Forget(topic), (error, message) => new(error, message));

    public Task<GroupReply> Delete() => routes.ToCoordinatorAsync(GroupId, led => led.Delete(), (error, message) => new(error, message));
}
