namespace StreamCoord.Groups;

/// <summary>Partitions of one topic.</summary>
/// <param name="TopicId">The topic.</param>
/// <param name="Partitions">The partition numbers.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.TopicPartitions")]
public sealed record TopicPartitions([property: Id(0)] TopicId TopicId, [property: Id(1)] IReadOnlyList<int> Partitions);

/// <summary>
/// Joins a consumer group, keeps a session alive, reports changes, or leaves (Kafka's ConsumerGroupHeartbeat, KIP-848). Null fields are
/// unchanged.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ConsumerHeartbeatRequest")]
public sealed record ConsumerHeartbeatRequest
{
    /// <summary>The member id; empty only if a new member lets the service generate it (request version 0).</summary>
    [Id(0)]
    public string MemberId { get; init; } = "";

    /// <summary>The member's current epoch, or a special <see cref="GroupEpoch"/> value.</summary>
    [Id(1)]
    public GroupEpoch Epoch { get; init; }

    /// <summary>The static member's instance id, or null.</summary>
    [Id(2)]
    public string? InstanceId { get; init; }

    /// <summary>The member's rack.</summary>
    [Id(3)]
    public string? RackId { get; init; }

    /// <summary>How long the member may take to revoke partitions; -1 if unchanged.</summary>
    [Id(4)]
    public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>The subscribed topic names.</summary>
    [Id(5)]
    public IReadOnlyList<string>? TopicNames { get; init; }

    /// <summary>An RE2 expression for additional topics. It must match the whole name. Empty removes the regex subscription.</summary>
    [Id(6)]
    public string? TopicPattern { get; init; }

    /// <summary>The preferred server-side assignor.</summary>
    [Id(7)]
    public string? Assignor { get; init; }

    /// <summary>The partitions that the member owns.</summary>
    [Id(8)]
    public IReadOnlyList<TopicPartitions>? Owned { get; init; }

    /// <summary>The client id.</summary>
    [Id(9)]
    public string ClientId { get; init; } = "";

    /// <summary>The client's host, for display.</summary>
    [Id(10)]
    public string ClientHost { get; init; } = "";

    /// <summary>Whether new members generate their own id (request version 1 and later).</summary>
    [Id(11)]
    public bool RequiresMemberId { get; init; }

    /// <summary>Null unless the member is a hosted consumer.</summary>
    [Id(12)]
    internal HandlerReport? Report { get; init; }

    /// <summary>Set by the silo that has authorized the request; null if no ACLs apply, and from the previous release.</summary>
    [Id(13)]
    internal Subscriber? Subscriber { get; init; }
}

/// <summary>The response to a consumer group heartbeat. The state that it reports is durable.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ConsumerHeartbeatReply")]
public sealed record ConsumerHeartbeatReply
{
    /// <summary><see cref="ErrorCode.None"/> on success.</summary>
    [Id(0)]
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    [Id(1)]
    public string? Message { get; init; }

    /// <summary>The member's id.</summary>
    [Id(2)]
    public string? MemberId { get; init; }

    /// <summary>The member's epoch from now on.</summary>
    [Id(3)]
    public GroupEpoch Epoch { get; init; }

    /// <summary>When the next heartbeat is due, in milliseconds from now.</summary>
    [Id(4)]
    public int HeartbeatIntervalMs { get; init; }

    /// <summary>The member's full assignment; null if unchanged.</summary>
    [Id(5)]
    public IReadOnlyList<TopicPartitions>? Assignment { get; init; }

    /// <summary>How long a consumer stays a member without another heartbeat, in milliseconds.</summary>
    [Id(6)]
    public int SessionTimeoutMs { get; init; }

    /// <summary>Null for a request without a report.</summary>
    [Id(7)]
    internal HandlerOrders? Orders { get; init; }

    /// <summary>Creates an error response.</summary>
    public static ConsumerHeartbeatReply Refused(ErrorCode error, string message) => new() { Error = error, Message = message };
}
