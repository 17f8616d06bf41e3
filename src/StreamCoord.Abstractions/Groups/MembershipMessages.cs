namespace StreamCoord.Groups;

/// <summary>The result of a group request that returns no data.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupReply")]
public sealed record GroupReply([property: Id(0)] ErrorCode Error, [property: Id(1)] string? Message)
{
    /// <summary>Success.</summary>
    public static GroupReply Done { get; } = new(ErrorCode.None, null);
}

/// <summary>A member's heartbeat (Kafka's Heartbeat).</summary>
/// <param name="GenerationId">The member's generation.</param>
/// <param name="MemberId">The member.</param>
/// <param name="GroupInstanceId">The static member's instance id, or null.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.HeartbeatRequest")]
public sealed record HeartbeatRequest(
    [property: Id(0)] int GenerationId,
    [property: Id(1)] string MemberId,
    [property: Id(2)] string? GroupInstanceId
);

/// <summary>A member that is leaving. A static member can be identified by either id.</summary>
/// <param name="MemberId">The member id; can be empty if the instance id is set.</param>
/// <param name="GroupInstanceId">The static member's instance id, or null.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.LeavingMember")]
public sealed record LeavingMember([property: Id(0)] string MemberId, [property: Id(1)] string? GroupInstanceId)
{
    /// <summary>The reason that the client gives (KIP-800).</summary>
    [Id(2)]
    public string? Reason { get; init; }
}

/// <summary>The result of removing one member.</summary>
/// <param name="MemberId">As in the request.</param>
/// <param name="GroupInstanceId">As in the request.</param>
/// <param name="Error"><see cref="ErrorCode.None"/> if the member was removed.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.LeftMember")]
public sealed record LeftMember(
    [property: Id(0)] string MemberId,
    [property: Id(1)] string? GroupInstanceId,
    [property: Id(2)] ErrorCode Error
);

/// <summary>The response to Kafka's LeaveGroup.</summary>
/// <param name="Error">The top-level error, or <see cref="ErrorCode.None"/>. On error no member was removed.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Members">One result per member, in request order; empty on failure.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.LeaveGroupReply")]
public sealed record LeaveGroupReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<LeftMember> Members
);
