using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Memory;

namespace StreamCoord.Grains.Groups;

/// <summary>Forwards a group's calls from this silo to the group's coordinator. Stateless.</summary>
[Reentrant, SiloLocalPlacement, GrainType(IConsumerGroupGrain.GrainType)]
internal sealed class ConsumerGroupGrain(CoordinatorLocator leaders, ClientLimits? limits = null)
    : Grain,
        IConsumerGroupGrain,
        IForwardsCalls
{
    private LedGrain<ILedConsumerGroupGrain> _led;

    private GrainStay Stay => field ??= new(this, limits);

    private string GroupId => field ??= GroupKey.GroupOf(this.GetPrimaryKeyString());

    private ILedConsumerGroupGrain Led => _led.On(leaders.OfCoordinator(CoordinatorTopics.ConsumerOffsets, GroupId), GroupId, GrainFactory);

    public Task<JoinGroupReply> Join(JoinGroupRequest request) =>
        CallAsync(led => led.Join(request), (error, message) => JoinGroupReply.Refused(error, message, request.MemberId));

    public Task<SyncGroupReply> Sync(SyncGroupRequest request) => CallAsync(led => led.Sync(request), SyncGroupReply.Refused);

    public Task<GroupReply> Heartbeat(HeartbeatRequest request) => CallAsync(led => led.Heartbeat(request), Refuse);

    public Task<LeaveGroupReply> Leave(IReadOnlyList<LeavingMember> members) =>
        CallAsync(led => led.Leave(members), (error, message) => new LeaveGroupReply(error, message, []));

    public Task<ConsumerHeartbeatReply> ConsumerHeartbeat(ConsumerHeartbeatRequest request) =>
        CallAsync(led => led.ConsumerHeartbeat(request), ConsumerHeartbeatReply.Refused);

    public Task<ConsumerGroupDescription> DescribeConsumers() =>
        CallAsync(led => led.DescribeConsumers(), (error, message) => ConsumerGroupDescription.Refused(error, message, GroupId));

    public Task<GroupReply> ForgetTopic(string topic, long committedUntilMs) =>
        CallAsync(led => led.ForgetTopic(topic, committedUntilMs), Refuse);

    public Task<OffsetsReply> CommitOffsets(CommitOffsetsRequest request) =>
        CallAsync(
            led => request.IsReset ? GroupChanges.SendAsync(() => led.CommitOffsets(request)) : led.CommitOffsets(request),
            OffsetsReply.Refused
        );

    public Task<OffsetsReply> CommitTransactionOffsets(CommitTransactionOffsetsRequest request) =>
        CallAsync(led => led.CommitTransactionOffsets(request), OffsetsReply.Refused);

    public Task<FetchOffsetsReply> FetchOffsets(
        IReadOnlyList<TopicPartition>? partitions,
        FetchingMember? member = null,
        bool isStable = false
    ) => CallAsync(led => led.FetchOffsets(partitions, member, isStable), (error, message) => new FetchOffsetsReply(error, message, []));

    public Task<OffsetsReply> DeleteOffsets(IReadOnlyList<TopicPartition> partitions) =>
        CallAsync(led => GroupChanges.SendAsync(() => led.DeleteOffsets(partitions)), OffsetsReply.Refused);

    public Task<GroupDescription> Describe() =>
        CallAsync(led => led.Describe(), (error, message) => GroupDescription.Refused(error, message, GroupId));

    public Task<GroupReply> Delete() => CallAsync(led => GroupChanges.SendAsync(led.Delete), Refuse);

    public Task Maintain() => Led.Maintain();

    private static GroupReply Refuse(ErrorCode error, string message) => new(error, message);

    private Task<T> CallAsync<T>(Func<ILedConsumerGroupGrain, Task<T>> call, Func<ErrorCode, string, T> refuse) =>
        Stay.ForwardAsync(() => call(Led), refuse);
}
