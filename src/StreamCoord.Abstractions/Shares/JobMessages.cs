using StreamCoord.Partitions;

namespace StreamCoord.Shares;

/// <summary>What an unfinished record is doing.</summary>
public enum JobState
{
    /// <summary>A worker can take it.</summary>
    Ready,

    /// <summary>It waits for its time.</summary>
    Waiting,

    /// <summary>It waits for an earlier record with its key.</summary>
    Withheld,

    /// <summary>A worker has locked it.</summary>
    Held,

    /// <summary>A worker has completed it in a transaction that is still open.</summary>
    Committing,

    /// <summary>It waits for its dead letter to be written.</summary>
    Archiving,
}

/// <summary>A request for up to CountMax records in some states, from an offset on.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.JobQuery")]
public sealed record JobQuery([property: Id(0)] JobState[] States, [property: Id(1)] long From, [property: Id(2)] int CountMax);

/// <summary>An unfinished record.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="State">Its state.</param>
/// <param name="Deliveries">Its deliveries, including the current one.</param>
/// <param name="DueMs">When its wait or its lock ends, in milliseconds since 1970; null if it has no such time.</param>
/// <param name="Holder">The member that holds it, or null.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ListedJob")]
public readonly record struct ListedJob(
    [property: Id(0)] long Offset,
    [property: Id(1)] JobState State,
    [property: Id(2)] int Deliveries,
    [property: Id(3)] long? DueMs,
    [property: Id(4)] string? Holder
);

/// <summary>Unfinished records. The list can be short or empty although there are more.</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message.</param>
/// <param name="Jobs">The records' states.</param>
/// <param name="Data">One batch for each of them that the log still has. The receiver disposes it.</param>
/// <param name="Next">The offset at which to go on; null after the last.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.JobList")]
public sealed record JobList(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] IReadOnlyList<ListedJob> Jobs,
    [property: Id(3)] RecordData Data,
    [property: Id(4)] long? Next
)
{
    /// <summary>Creates an error response.</summary>
    public static JobList Refused(ErrorCode error, string message) => new(error, message, [], RecordData.Empty, null);
}

/// <summary>What an operator does to a record. None of these touches a record that a worker holds.</summary>
public enum JobAction
{
    /// <summary>Ends its delay.</summary>
    RunNow,

    /// <summary>Finishes it without a dead letter.</summary>
    Purge,

    /// <summary>Makes a finished record ready again.</summary>
    Revive,

    /// <summary>Locks it for <see cref="JobChange.MemberId"/>, without using up its deliveries.</summary>
    Lock,
}

/// <summary>An action for some offsets. Without offsets, a purge is for all records, and RunNow for all waiting ones.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.JobChange")]
public sealed record JobChange(
    [property: Id(0)] JobAction Action,
    [property: Id(1)] long[]? Offsets,
    [property: Id(2)] string? MemberId = null
)
{
    /// <summary>Limits an action without offsets to the records below this one.</summary>
    [Id(3)]
    internal long? End { get; init; }
}

/// <summary>The number of changed records, and why the others were left as they are.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.JobChangeReply")]
internal sealed record JobChangeReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] long Count,
    [property: Id(3)] IReadOnlyDictionary<long, string> Refusals
)
{
    /// <summary>Creates an error response.</summary>
    public static JobChangeReply Refused(ErrorCode error, string message) => new(error, message, 0, new Dictionary<long, string>());
}
