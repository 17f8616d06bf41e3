namespace StreamCoord.Groups;

/// <summary>A member as Kafka's ConsumerGroupDescribe shows it.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.DescribedConsumer")]
public sealed record DescribedConsumer
{
    /// <summary>Its id.</summary>
    [Id(0)]
    public required string MemberId { get; init; }

    /// <summary>The static member's instance id, or null.</summary>
    [Id(1)]
    public string? InstanceId { get; init; }

    /// <summary>The member's rack, or null.</summary>
    [Id(2)]
    public string? RackId { get; init; }

    /// <summary>Its epoch.</summary>
    [Id(3)]
    public required GroupEpoch Epoch { get; init; }

    /// <summary>The client id.</summary>
    [Id(4)]
    public required string ClientId { get; init; }

    /// <summary>The client's host.</summary>
    [Id(5)]
    public required string ClientHost { get; init; }

    /// <summary>The subscribed topic names.</summary>
    [Id(6)]
    public required IReadOnlyList<string> TopicNames { get; init; }

    /// <summary>The subscribed topic regex, or null.</summary>
    [Id(7)]
    public string? TopicPattern { get; init; }

    /// <summary>The current assignment, including the partitions that the member has yet to release.</summary>
    [Id(8)]
    public required IReadOnlyList<TopicPartitions> Assignment { get; init; }

    /// <summary>The target assignment.</summary>
    [Id(9)]
    public required IReadOnlyList<TopicPartitions> Target { get; init; }

    /// <summary>Whether the member uses the classic protocol in a mixed group.</summary>
    [Id(10)]
    public bool IsClassic { get; init; }
}

/// <summary>A snapshot of a consumer group.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.ConsumerGroupDescription")]
public sealed record ConsumerGroupDescription
{
    /// <summary><see cref="ErrorCode.None"/>, or <see cref="ErrorCode.GroupIdNotFound"/> for a missing or classic group.</summary>
    [Id(0)]
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    [Id(1)]
    public string? Message { get; init; }

    /// <summary>The group.</summary>
    [Id(2)]
    public required string GroupId { get; init; }

    /// <summary>Its state.</summary>
    [Id(3)]
    public GroupState State { get; init; } = GroupState.Dead;

    /// <summary>Its epoch.</summary>
    [Id(4)]
    public GroupEpoch Epoch { get; init; }

    /// <summary>The epoch of its target assignment.</summary>
    [Id(5)]
    public GroupEpoch TargetEpoch { get; init; }

    /// <summary>The assignor's name.</summary>
    [Id(6)]
    public string Assignor { get; init; } = "";

    /// <summary>Its members, sorted by id (ordinal).</summary>
    [Id(7)]
    public IReadOnlyList<DescribedConsumer> Members { get; init; } = [];

    /// <summary>The names of the assigned topics, excluding deleted ones.</summary>
    [Id(8)]
    public IReadOnlyDictionary<TopicId, string> TopicNames { get; init; } = new Dictionary<TopicId, string>();

    /// <summary>Creates an error response for a missing or unavailable group.</summary>
    public static ConsumerGroupDescription Refused(ErrorCode error, string message, string groupId) =>
        new()
        {
            Error = error,
            Message = message,
            GroupId = groupId,
        };
}
