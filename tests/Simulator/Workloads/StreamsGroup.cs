using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>A Kafka Streams application without state, which has a task for each partition.</summary>
internal sealed class StreamsGroup(Cluster cluster) : AssignedGroup(cluster, "streams")
{
    protected override async Task<(ErrorCode Error, int Epoch, int[]? Assigned)> SendAsync(
        string memberId,
        int epoch,
        IReadOnlyList<int> owned
    )
    {
        var request = new StreamsGroupHeartbeatRequest
        {
            GroupId = Name,
            MemberId = memberId,
            MemberEpoch = epoch,
            ProcessId = memberId,
            RebalanceTimeoutMs = 60_000,
            Topology = epoch == 0 ? new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = [Name] }] } : null,
            ActiveTasks = owned is [] ? [] : [new() { SubtopologyId = "0", Partitions = owned }],
            StandbyTasks = [],
            WarmupTasks = [],
        };
        (StreamsGroupHeartbeatResponse response, ErrorCode error) = await Client.AskAsync<StreamsGroupHeartbeatResponse>(
            Route.Group(Name),
            request,
            0,
            each => each.ErrorCode,
            Expelled
        );
        return (error, response.MemberEpoch, response.ActiveTasks?.SelectMany(each => each.Partitions).ToArray());
    }
}
