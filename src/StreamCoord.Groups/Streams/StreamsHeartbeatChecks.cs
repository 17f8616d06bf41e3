using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Streams;

/// <summary>Validates a heartbeat of a streams group without the group's state. Pure; returns an error, or null if it is valid.</summary>
internal static class StreamsHeartbeatChecks
{
    /// <summary>The most characters of an id, and of all that a member says of itself. The ids must fit into a record's key.</summary>
    private const int CharsMax = 8_000;

    private const int TagsMax = 100;

    public static GroupReply? Check(string groupId, StreamsHeartbeatRequest request)
    {
        if (
            groupId.Length is 0 or > CharsMax
            || request.MemberId.Length is 0 or > CharsMax
            || request.InstanceId?.Length is 0 or > CharsMax
        )
        {
            return ConsumerRefusals.Illegal($"The group id, the member id and an instance id must have 1 to {CharsMax} characters.");
        }
        if (request.Epoch < (request.InstanceId is null ? GroupEpoch.Leaving : GroupEpoch.LeavingForRestart))
        {
            return ConsumerRefusals.Illegal($"{request.Epoch} is not a valid member epoch.");
        }
        if (request.Epoch == GroupEpoch.Joining)
        {
            return CheckJoin(groupId, request);
        }
        return request.Topology is null ? null : ConsumerRefusals.Illegal("Only a joining member may send a topology.");
    }

    private static GroupReply? CheckJoin(string groupId, StreamsHeartbeatRequest request)
    {
        if (request is not { Topology: { } topology, Member: { RebalanceTimeoutMs: >= 0 } member, Owned: [] })
        {
            return ConsumerRefusals.Illegal("A joining member must send its topology, a rebalance timeout and empty lists of tasks.");
        }
        if (member.RackId is "")
        {
            return ConsumerRefusals.Illegal("The rack id must not be an empty string.");
        }
        string?[] texts = [member.ProcessId, member.ClientId, member.ClientHost, member.RackId, member.Endpoint?.Host];
        if (
            member.Tags.Count > TagsMax
            || texts.Concat(member.Tags.Select(tag => tag.Key + tag.Value)).Sum(text => text?.Length) > CharsMax
        )
        {
            return ConsumerRefusals.Illegal($"A member is limited to {TagsMax} tags, and to {CharsMax} characters in its names and tags.");
        }
        return TopologyChecks.Check(topology) is { } problem
            ? new GroupReply(ErrorCode.StreamsInvalidTopology, $"The topology of group '{groupId}' is invalid. {problem}")
            : null;
    }
}
