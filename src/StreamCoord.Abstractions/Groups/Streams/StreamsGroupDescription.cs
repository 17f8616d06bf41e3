namespace StreamCoord.Groups;

/// <summary>A snapshot of a streams group.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsGroupDescription")]
internal sealed record StreamsGroupDescription
{
    /// <summary><see cref="ErrorCode.GroupIdNotFound"/> also for a group of another type.</summary>
    [Id(0)]
    public ErrorCode Error { get; init; }

    /// <summary>The error message; null on success.</summary>
    [Id(1)]
    public string? Message { get; init; }

    [Id(2)]
    public GroupState State { get; init; } = GroupState.Dead;

    [Id(3)]
    public GroupEpoch Epoch { get; init; }

    /// <summary>The epoch of the target assignment.</summary>
    [Id(4)]
    public GroupEpoch TargetEpoch { get; init; }

    /// <summary>The topology, with the partition counts that are known.</summary>
    [Id(5)]
    public StreamsTopology Topology { get; init; } = new(0, []);

    /// <summary>The active tasks with their input partitions. Empty while there is a <see cref="Problem"/>.</summary>
    [Id(6)]
    public IReadOnlyDictionary<StreamsTask, TopicPartition[]> Tasks { get; init; } = new Dictionary<StreamsTask, TopicPartition[]>();

    /// <summary>Why the topics do not fit the topology, or null.</summary>
    [Id(7)]
    public StreamsStatus? Problem { get; init; }

    /// <summary>The members, sorted by id (ordinal).</summary>
    [Id(8)]
    public IReadOnlyList<DescribedStreamsMember> Members { get; init; } = [];

    public static StreamsGroupDescription Refused(ErrorCode error, string message) => new() { Error = error, Message = message };
}

/// <summary>A member with the tasks that it has, and those that it should have.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.DescribedStreamsMember")]
internal sealed record DescribedStreamsMember(
    [property: Id(0)] string MemberId,
    [property: Id(1)] GroupEpoch Epoch,
    [property: Id(2)] StreamsMember Member,
    [property: Id(3)] IReadOnlyList<StreamsTask> Tasks,
    [property: Id(4)] IReadOnlyList<StreamsTask> Target
);
