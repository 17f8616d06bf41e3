namespace StreamCoord.Groups.Consumer;

/// <summary>The error codes and messages of a consumer or streams group. Pure.</summary>
internal sealed class ConsumerRefusals(string groupId)
{
    public GroupReply NotFound => new(ErrorCode.GroupIdNotFound, $"There is no group '{groupId}'.");

    public GroupReply Gone => new(ErrorCode.CoordinatorNotAvailable, $"Group '{groupId}' is being deleted. Try again.");

    public GroupReply NotEmpty =>
        new(ErrorCode.NonEmptyGroup, $"Group '{groupId}' has members. Stop them, or wait until their sessions have ended.");

    public static GroupReply Illegal(string what) => new(ErrorCode.InvalidRequest, what);

    public static GroupReply BadPattern(string pattern, string problem) =>
        new(ErrorCode.InvalidRegularExpression, $"'{pattern}' is not a valid topic regular expression. {problem}");

    public static GroupReply BadAssignor(string assignor, IEnumerable<string> known) =>
        new(ErrorCode.UnsupportedAssignor, $"There is no assignor '{assignor}'. Supported assignors: {string.Join(", ", known)}.");

    public GroupReply Full(int membersMax, string option = "Groups:ConsumerMembersMax") =>
        new(ErrorCode.GroupMaxSizeReached, $"Group '{groupId}' has {membersMax} members, the limit set by {option}.");

    public GroupReply UnknownMember(string memberId) =>
        new(
            ErrorCode.UnknownMemberId,
            memberId.Length == 0
                ? $"Group '{groupId}' has members, and only they may change its offsets. Stop them first."
                : $"Group '{groupId}' has no member '{memberId}'. Join again with epoch 0."
        );

    public GroupReply UnknownInstance(string instanceId) =>
        new(ErrorCode.UnknownMemberId, $"Group '{groupId}' has no static member '{instanceId}'. Join again with epoch 0.");

    public GroupReply Fenced(string instanceId) =>
        new(ErrorCode.FencedInstanceId, $"Another client has joined group '{groupId}' as '{instanceId}'.");

    public GroupReply Unreleased(string instanceId) =>
        new(
            ErrorCode.UnreleasedInstanceId,
            $"Group '{groupId}' has a static member '{instanceId}' that has not left. Stop it, or wait until its session has ended."
        );

    public GroupReply OldCommit =>
        new(ErrorCode.UnsupportedVersion, $"Members of group '{groupId}' must use OffsetCommit version 9 or later.");

    public GroupReply WrongEpoch(GroupEpoch said, GroupEpoch current) =>
        new(
            ErrorCode.FencedMemberEpoch,
            $"The member's epoch in group '{groupId}' is {current} and not {said}. Release all partitions and rejoin with epoch 0."
        );

    public GroupReply StaleEpoch(GroupEpoch said, GroupEpoch current) =>
        new(
            ErrorCode.StaleMemberEpoch,
            $"The member's epoch in group '{groupId}' is {current} and not {said}. Retry with the epoch from the next heartbeat response."
        );

    public GroupReply OldGeneration(GroupEpoch said, GroupEpoch current) =>
        new(ErrorCode.IllegalGeneration, $"The member's generation in group '{groupId}' is {current} and not {said}. Join again.");
}
