namespace StreamCoord.Groups;

/// <summary>Joins a streams group, keeps a session alive, reports tasks, or leaves (Kafka's StreamsGroupHeartbeat).</summary>
/// <param name="MemberId">The member, which is one thread of an instance. It chooses its own id.</param>
/// <param name="Epoch">The member's epoch, or a special <see cref="GroupEpoch"/> value.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsHeartbeatRequest")]
internal sealed record StreamsHeartbeatRequest([property: Id(0)] string MemberId, [property: Id(1)] GroupEpoch Epoch)
{
    /// <summary>The topology of a joining member; otherwise null.</summary>
    [Id(2)]
    public StreamsTopology? Topology { get; init; }

    /// <summary>What a joining member says of itself; otherwise null.</summary>
    [Id(3)]
    public StreamsMember? Member { get; init; }

    /// <summary>The tasks that the member has; null if unchanged.</summary>
    [Id(4)]
    public IReadOnlyList<StreamsTask>? Owned { get; init; }

    /// <summary>The <see cref="StreamsHeartbeatReply.EndpointEpoch"/> that the member last received.</summary>
    [Id(5)]
    public int EndpointEpoch { get; init; }

    /// <summary>Whether all instances should stop.</summary>
    [Id(6)]
    public bool RequestsShutdown { get; init; }

    /// <summary>The <c>group.instance.id</c> of a static member; otherwise null.</summary>
    [Id(7)]
    public string? InstanceId { get; init; }
}

/// <summary>A member of a streams group, as it has joined.</summary>
/// <param name="ProcessId">The instance of the application. Its members share a state directory.</param>
/// <param name="RebalanceTimeoutMs">How long it may take to revoke tasks.</param>
/// <param name="TopologyEpoch">The epoch of its topology.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsMember")]
internal sealed record StreamsMember(
    [property: Id(0)] string ProcessId,
    [property: Id(1)] int RebalanceTimeoutMs,
    [property: Id(2)] int TopologyEpoch
)
{
    [Id(3)]
    public string ClientId { get; init; } = "";

    [Id(4)]
    public string ClientHost { get; init; } = "";

    [Id(5)]
    public string? RackId { get; init; }

    /// <summary>Where the instance serves interactive queries, or null.</summary>
    [Id(6)]
    public StreamsEndpoint? Endpoint { get; init; }

    /// <summary>The client's <c>client.tag.*</c> settings.</summary>
    [Id(7)]
    public IReadOnlyList<KeyValuePair<string, string>> Tags { get; init; } = [];

    /// <summary>The <see cref="StreamsHeartbeatRequest.InstanceId"/> of its join. The group sets it.</summary>
    [Id(8)]
    public string? InstanceId { get; init; }
}

/// <summary>An instance's <c>application.server</c>.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsEndpoint")]
internal sealed record StreamsEndpoint([property: Id(0)] string Host, [property: Id(1)] ushort Port);

/// <summary>The input partitions of the tasks at an endpoint.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.EndpointPartitions")]
internal sealed record EndpointPartitions(
    [property: Id(0)] StreamsEndpoint Endpoint,
    [property: Id(1)] IReadOnlyList<TopicPartition> Active,
    [property: Id(2)] IReadOnlyList<TopicPartition> Standby
);

/// <summary>The response to a streams group heartbeat.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsHeartbeatReply")]
internal sealed record StreamsHeartbeatReply
{
    [Id(0)]
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    [Id(1)]
    public string? Message { get; init; }

    /// <summary>The member's epoch from now on.</summary>
    [Id(2)]
    public GroupEpoch Epoch { get; init; }

    /// <summary>When the next heartbeat is due, in milliseconds from now.</summary>
    [Id(3)]
    public int HeartbeatIntervalMs { get; init; }

    /// <summary>Empty if all is well.</summary>
    [Id(4)]
    public IReadOnlyList<StreamsStatus> Statuses { get; init; } = [];

    /// <summary>All of the member's tasks; null if it knows them.</summary>
    [Id(5)]
    public IReadOnlyList<StreamsTask>? Tasks { get; init; }

    /// <summary>Changes with <see cref="Endpoints"/>.</summary>
    [Id(6)]
    public int EndpointEpoch { get; init; }

    /// <summary>All endpoints of the group; null if the member knows them.</summary>
    [Id(7)]
    public IReadOnlyList<EndpointPartitions>? Endpoints { get; init; }

    /// <summary>The topics that the caller should create with the member's permissions, each with its partition count.</summary>
    [Id(8)]
    public IReadOnlyList<StreamsTopic> MissingTopics { get; init; } = [];

    public static StreamsHeartbeatReply Refused(ErrorCode error, string message) => new() { Error = error, Message = message };
}
