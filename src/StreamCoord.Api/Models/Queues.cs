using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>The records of a share group in a partition, or in all of its partitions.</summary>
/// <param name="Depth">The unfinished records: the sum of the next five, and of <see cref="Blocked"/>.</param>
/// <param name="Waiting">They wait for their time.</param>
/// <param name="Withheld">They wait for an earlier record with their key.</param>
/// <param name="Archiving">They wait for their dead letter to be written.</param>
/// <param name="Failures">The records that have become dead letters or were dropped.</param>
public sealed record QueueFigures(
    long Depth,
    long Ready,
    long InFlight,
    long Waiting,
    long Withheld,
    long Archiving,
    long Retries,
    long Failures,
    long OldestSeconds
)
{
    /// <summary>The records behind an open transaction.</summary>
    public long Blocked { get; init; }

    /// <summary>The records that workers have completed.</summary>
    public long Completed { get; init; }

    /// <summary>The records that an operator has removed.</summary>
    public long Purged { get; init; }

    /// <summary>The failures that got no dead letter.</summary>
    public long Dropped { get; init; }

    /// <summary>The records that were deleted from the topic unfinished.</summary>
    public long Deleted { get; init; }

    /// <summary>Counts the records that a purge would remove.</summary>
    public long CountPurgeable() => Ready + Waiting + Withheld;
}

/// <summary>A share group in a list. It has no figures while one of its partitions is unavailable.</summary>
public sealed record QueueSummary(string Name, IReadOnlyList<string> Topics, int Members, QueueFigures? Figures)
{
    /// <summary>The dead letters that were neither put back nor purged; null if that is unknown.</summary>
    public long? Dead { get; init; }

    /// <summary>The deleted topics that it reads from their start once they exist again.</summary>
    public IReadOnlyList<string>? AwaitedTopics { get; init; }
}

/// <summary>A queue to create. Its topic is created if it is missing. With Adopt, a share group that exists becomes the queue.</summary>
public sealed record QueueCreation(
    string? Name,
    string? Topic,
    int? Partitions = null,
    short? ReplicationFactor = null,
    IReadOnlyDictionary<string, string>? Configs = null,
    bool Adopt = false
);

/// <summary>A partition of a share group. It has no figures while it is unavailable.</summary>
public sealed record QueuePartition(string Topic, int Partition, long StartOffset, QueueFigures? Figures, string? Problem);

/// <summary>A share group.</summary>
public sealed record QueueDetail(QueueSummary Queue, string? DeadLetterTopic, IReadOnlyList<QueuePartition> Partitions);

/// <summary>A configuration of a share group.</summary>
public sealed record QueueSetting(string Name, string Value, bool IsDefault, string Description);

/// <summary>New values by name; null restores the default.</summary>
public sealed record QueueChanges(IReadOnlyDictionary<string, string?>? Configs);

/// <summary>A locked record, and the receipt with which to answer it.</summary>
public sealed record TakenJob(string Receipt, int DeliveryCount, RecordPreview Record);

/// <summary>The records that a request has locked, and for how long.</summary>
public sealed record TakenJobs(IReadOnlyList<TakenJob> Jobs, int LockMs);

/// <summary>The answer to a job. A retry can have a delay, and a retry or rejection a reason.</summary>
public sealed record JobAnswer(string? Receipt, long? DelayMs = null, string? Reason = null);

/// <summary>An unfinished job or a dead letter.</summary>
/// <param name="Id">Its topic, partition and offset, as in jobs:0:17.</param>
/// <param name="State">ready, waiting, withheld, held, committing, archiving or dead.</param>
/// <param name="Record">Null if the topic no longer has it.</param>
public sealed record QueuedJob(string Id, string State, int Deliveries, RecordPreview? Record)
{
    /// <summary>When its wait or its lock ends, in milliseconds since 1970. A waiting job without it waits for an operator.</summary>
    public long? Due { get; init; }

    /// <summary>The member that holds it.</summary>
    public string? Worker { get; init; }

    /// <summary>Why it is a dead letter.</summary>
    public string? Reason { get; init; }

    /// <summary>The id of a dead letter's job.</summary>
    public string? Original { get; init; }
}

/// <summary>Jobs in the order of their partitions and offsets. The page can be short although Next, its cursor, is not null.</summary>
public sealed record QueuedJobs(IReadOnlyList<QueuedJob> Jobs, string? Next);

/// <summary>The jobs or dead letters to change: those with these ids, the letters with this text in their reason, or all.</summary>
public sealed record JobSelection(IReadOnlyList<string>? Ids = null, string? Reason = null, bool All = false)
{
    /// <summary>The cutoff of an earlier count. What has arrived since is left alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cutoff { get; init; }
}

/// <summary>A number of jobs or dead letters.</summary>
public sealed record JobCount(long Count)
{
    /// <summary>Stands for the offsets at which the count ended. See <see cref="JobSelection.Cutoff"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cutoff { get; init; }
}

/// <summary>The jobs that were changed, those that were left as they are, and the reasons for the first hundred of those.</summary>
public sealed record JobOutcome(long Changed, long Refused, IReadOnlyList<string> Problems);

/// <summary>The dead letters that were put back, and those that could not be.</summary>
public sealed record RedriveResult(long Redriven, long Missing)
{
    /// <summary>The reasons for the first hundred that could not; null for none.</summary>
    public IReadOnlyList<string>? Problems { get; init; }

    /// <summary>Reports the result to people.</summary>
    public string Describe() => $"Put {Counted.Of(Redriven, "record")} back." + (Missing == 0 ? "" : $" {Missing} could not be put back.");
}
