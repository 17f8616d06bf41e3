using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// A share group on its presumed coordinator, which also stores the state of its partitions. Key: the node and the group id.
/// </summary>
[Alias("StreamCoord.ILedShareGroupGrain")]
internal interface ILedShareGroupGrain : IShareGroupGrain
{
    /// <summary>Returns a partition's state and fences its earlier writers. With a start, it creates missing state and the group.</summary>
    [Alias("Open")]
    Task<OpenedShare> Open(SharePartitionId partition, Guid writer, long? start);

    /// <summary>Stores changes durably. Idempotent. An error that is not retriable means that the writer is fenced.</summary>
    [Alias("Write")]
    Task<GroupReply> Write(SharePartitionId partition, Guid writer, long version, ShareSnapshot changes);

    /// <summary>Durably adds a record's completion to a producer's transaction. Idempotent.</summary>
    [Alias("AddCompletion")]
    Task<GroupReply> AddCompletion(SharePartitionId partition, Guid writer, long offset, JobTransaction transaction);

    /// <summary>Tells how those transactions stand. An error that is not retriable means that the writer is fenced.</summary>
    [Alias("ListCompletions")]
    Task<CompletionList> ListCompletions(SharePartitionId partition, Guid writer);

    /// <summary>Returns the stored starts without asking the leaders.</summary>
    [Alias("ListStarts")]
    Task<StartList> ListStarts();

    /// <summary>Puts back the progress that a saved change has replaced. Only for the node that has listed the change.</summary>
    [Alias("Restore")]
    Task<GroupReply> Restore(Guid changeId);
}

/// <summary>Completed offsets, each with whether its transaction has committed; null after an error. Aborted ones are left out.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.CompletionList")]
internal sealed record CompletionList([property: Id(0)] ErrorCode Error, [property: Id(1)] Dictionary<long, bool>? Offsets);

/// <summary>A group's first unfinished offsets by topic and partition; null after an error.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.StartList")]
internal sealed record StartList([property: Id(0)] Dictionary<TopicId, Dictionary<int, long>>? Topics)
{
    /// <summary>The names of the topics that it reads, even if they are created again.</summary>
    [Id(1)]
    public HashSet<string> Followed { get; init; } = [];

    /// <summary>Each partition's <see cref="ShareHead.StoredIn"/>.</summary>
    [Id(2)]
    public Dictionary<(TopicId TopicId, int Partition), LeaderEpoch?>? StoredIn { get; init; }
}

/// <summary>The stored state of a share partition; null if it has none.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.OpenedShare")]
internal sealed record OpenedShare(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] ShareSnapshot? State = null
)
{
    /// <summary>The id under which the leader must write; null if that is the one it has sent.</summary>
    [Id(3)]
    public Guid? Writer { get; init; }
}
