namespace StreamCoord.Groups;

/// <summary>An assignment protocol that a member supports.</summary>
/// <param name="Name">Its name, such as <c>range</c>.</param>
/// <param name="Metadata">Metadata for the leader, such as the subscription. Opaque to the coordinator.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.GroupProtocol")]
public sealed record GroupProtocol([property: Id(0)] string Name, [property: Id(1)] ReadOnlyMemory<byte> Metadata);

/// <summary>Joins the next generation (Kafka's JoinGroup).</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.JoinGroupRequest")]
public sealed record JoinGroupRequest
{
    /// <summary>The member id; empty for a new member.</summary>
    [Id(0)]
    public string MemberId { get; init; } = "";

    /// <summary>The static member's instance id (KIP-345), or null.</summary>
    [Id(1)]
    public string? GroupInstanceId { get; init; }

    /// <summary>The client id, which prefixes a new member's id.</summary>
    [Id(2)]
    public string ClientId { get; init; } = "";

    /// <summary>The client's host, for display.</summary>
    [Id(3)]
    public string ClientHost { get; init; } = "";

    /// <summary>The protocol type: <c>consumer</c> for consumers.</summary>
    [Id(4)]
    public required string ProtocolType { get; init; }

    /// <summary>The supported protocols, in order of preference.</summary>
    [Id(5)]
    public required IReadOnlyList<GroupProtocol> Protocols { get; init; }

    /// <summary>The member is removed after this long without a heartbeat.</summary>
    [Id(6)]
    public required int SessionTimeoutMs { get; init; }

    /// <summary>
    /// How long the member may take to rejoin in a rebalance. If negative, the session timeout applies, as in request version 0.
    /// </summary>
    [Id(7)]
    public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>Whether a new member must rejoin with its assigned id (KIP-394, request version 4 and later).</summary>
    [Id(8)]
    public bool RequiresKnownMemberId { get; init; }

    /// <summary>True when the member understands <see cref="JoinGroupReply.SkipAssignment"/> (version 9 of Kafka's request).</summary>
    [Id(9)]
    public bool SupportsSkippingAssignment { get; init; }

    /// <summary>The reason that the client gives (KIP-800).</summary>
    [Id(10)]
    public string? Reason { get; init; }
}

/// <summary>A member as the leader sees it.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="GroupInstanceId">The static member's instance id, or null.</param>
/// <param name="Metadata">The member's metadata for the selected protocol.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.JoinedMember")]
public sealed record JoinedMember(
    [property: Id(0)] string MemberId,
    [property: Id(1)] string? GroupInstanceId,
    [property: Id(2)] ReadOnlyMemory<byte> Metadata
);

/// <summary>The join response, sent when the generation starts.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.JoinGroupReply")]
public sealed record JoinGroupReply
{
    /// <summary><see cref="ErrorCode.None"/> on success.</summary>
    [Id(0)]
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    [Id(1)]
    public string? Message { get; init; }

    /// <summary>The generation, or -1.</summary>
    [Id(2)]
    public int GenerationId { get; init; } = -1;

    /// <summary>The protocol type; null on failure.</summary>
    [Id(3)]
    public string? ProtocolType { get; init; }

    /// <summary>The chosen protocol; null on failure.</summary>
    [Id(4)]
    public string? ProtocolName { get; init; }

    /// <summary>The group leader's member id; empty on failure.</summary>
    [Id(5)]
    public string Leader { get; init; } = "";

    /// <summary>The member id. With <see cref="ErrorCode.MemberIdRequired"/>, the id to rejoin with.</summary>
    [Id(6)]
    public string MemberId { get; init; } = "";

    /// <summary>
    /// Whether the leader should skip assignment, because it rejoined as a static member and the assignment is unchanged (KIP-814).
    /// </summary>
    [Id(7)]
    public bool SkipAssignment { get; init; }

    /// <summary>All members if the recipient is the leader; otherwise empty.</summary>
    [Id(8)]
    public IReadOnlyList<JoinedMember> Members { get; init; } = [];

    /// <summary>Creates an error response.</summary>
    public static JoinGroupReply Refused(ErrorCode error, string message, string memberId = "") =>
        new()
        {
            Error = error,
            Message = message,
            MemberId = memberId,
        };
}
