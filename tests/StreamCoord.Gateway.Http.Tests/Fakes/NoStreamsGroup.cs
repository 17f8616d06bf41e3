using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.Tests.Fakes;

/// <summary>The fake cluster has only classic groups.</summary>
internal sealed class NoStreamsGroup : IStreamsGroupGrain
{
    public Task<StreamsGroupDescription> Describe() =>
        Task.FromResult(StreamsGroupDescription.Refused(ErrorCode.GroupIdNotFound, "There is no such streams group."));

    public Task<StreamsHeartbeatReply> Heartbeat(StreamsHeartbeatRequest request) => throw new NotSupportedException();

    public Task ReportFailure(string reason) => throw new NotSupportedException();
}
