namespace StreamCoord.Groups;

/// <summary>A member as Kafka's DescribeGroups shows it.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="GroupInstanceId">The static member's instance id, or null.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's host.</param>
/// <param name="Metadata">The member's metadata for the selected protocol; empty unless the group is stable.</param>
/// <param name="Assignment">The assignment from the leader; empty unless the group is stable.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.DescribedMember")]
public sealed record DescribedMember(
    [property: Id(0)] string MemberId,
    [property: Id(1)] string? GroupInstanceId,
    [property: Id(2)] string ClientId,
    [property: Id(3)] string ClientHost,
    [property: Id(4)] ReadOnlyMemory<byte> Metadata,
    [property: Id(5)] ReadOnlyMemory<byte> Assignment
);

/// <summary>A snapshot of a group.</summary>
/// <param name="Error">
/// <see cref="ErrorCode.None"/>, or <see cref="ErrorCode.GroupIdNotFound"/> with the state <see cref="GroupState.Dead"/>.
/// </param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="GroupId">The group.</param>
/// <param name="State">Its state.</param>
/// <param name="ProtocolType">The protocol type; empty for one that only commits offsets.</param>
/// <param name="ProtocolName">The chosen protocol; empty unless the group is stable.</param>
/// <param name="GenerationId">The newest generation.</param>
/// <param name="Members">Its members, in the order in which they joined.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupDescription")]
public sealed record GroupDescription(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] string GroupId,
    [property: Id(3)] GroupState State,
    [property: Id(4)] string ProtocolType,
    [property: Id(5)] string ProtocolName,
    [property: Id(6)] int GenerationId,
    [property: Id(7)] IReadOnlyList<DescribedMember> Members
)
{
    /// <summary>Creates an error response for a missing or unavailable group.</summary>
    public static GroupDescription Refused(ErrorCode error, string message, string groupId) =>
        new(error, message, groupId, GroupState.Dead, "", "", -1, []);
}

/// <summary>An entry in the list of groups.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="ProtocolType">The protocol type; empty for one that only commits offsets.</param>
/// <param name="State">Its state.</param>
/// <param name="Type">The group's rebalance protocol.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupListing")]
public sealed record GroupListing(
    [property: Id(0)] string GroupId,
    [property: Id(1)] string ProtocolType,
    [property: Id(2)] GroupState State,
    [property: Id(3)] GroupType Type = GroupType.Classic
);

/// <summary>The response to Kafka's ListGroups.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> if the list is complete.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Groups">The groups, unordered.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ListGroupsReply")]
public sealed record ListGroupsReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<GroupListing> Groups
)
{
    /// <summary>The coordinator partitions that one silo's list covers. Null in other lists.</summary>
    [Id(3)]
    public IReadOnlyList<int>? Partitions { get; init; }
}
