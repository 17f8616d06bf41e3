using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;
using StreamCoord.Memory;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>Forwards a share group's calls from this silo to its coordinator. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType(IShareGroupGrain.GrainType)]
internal sealed class ShareGroupGrain(ShareRoutes routes, ClientLimits? limits = null) : Grain, IShareGroupGrain, IForwardsCalls
{
    private GrainStay Stay => field ??= new(this, limits);

    private string GroupId => this.GetPrimaryKeyString();

    public Task<ConsumerHeartbeatReply> Heartbeat(ConsumerHeartbeatRequest request) =>
        CallAsync(led => led.Heartbeat(request), ConsumerHeartbeatReply.Refused);

    public Task<ConsumerGroupDescription> Describe() =>
        CallAsync(led => led.Describe(), (error, message) => ConsumerGroupDescription.Refused(error, message, GroupId));

    public Task<ShareProgressReply> DescribeProgress() => CallAsync(led => led.DescribeProgress(), ShareProgressReply.Refused);

    public Task<OffsetsReply> Reset(IReadOnlyList<OffsetToCommit> offsets) =>
        CallAsync(led => GroupChanges.SendAsync(() => led.Reset(offsets)), OffsetsReply.Refused);

    public Task<GroupReply> Forget(string topic) =>
        CallAsync(led => GroupChanges.SendAsync(() => led.Forget(topic)), (error, message) => new(error, message));

    public Task<GroupReply> Delete() => CallAsync(led => GroupChanges.SendAsync(led.Delete), (error, message) => new(error, message));

    private Task<T> CallAsync<T>(Func<ILedShareGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse) =>
        Stay.ForwardAsync(() => routes.ToCoordinatorAsync(GroupId, call, refuse), refuse);
}
