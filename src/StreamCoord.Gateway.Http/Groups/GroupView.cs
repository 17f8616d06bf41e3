namespace StreamCoord.Gateway.Http.Groups;

/// <summary>A group of any protocol, as the Confluent REST Proxy presents it. Immutable.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="State">The state, in upper case.</param>
/// <param name="Type">CLASSIC, CONSUMER or STREAMS.</param>
/// <param name="IsSimple">Whether it only commits offsets.</param>
/// <param name="Assignor">The assignor's name; empty until one is selected.</param>
/// <param name="Members">Its members.</param>
internal sealed record GroupView(
    string GroupId,
    string State,
    string Type,
    bool IsSimple,
    string Assignor,
    IReadOnlyList<GroupMemberView> Members
);

/// <summary>A member of a group. Immutable.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="InstanceId">The group instance id of a static member, or null.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="Assignment">The assigned partitions.</param>
internal sealed record GroupMemberView(string MemberId, string? InstanceId, string ClientId, IReadOnlyList<TopicPartition> Assignment)
{
    public string Host { get; init; } = "";
}
