namespace StreamCoord.Api.Models;

/// <summary>The records of a share group in a partition, or in all of its partitions.</summary>
/// <param name="Depth">The unfinished records: the sum of the next five.</param>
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
);

/// <summary>A share group in a list. It has no figures while one of its partitions is unavailable.</summary>
public sealed record QueueSummary(string Name, IReadOnlyList<string> Topics, int Members, QueueFigures? Figures);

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

/// <summary>The dead letters that were put back, and those whose record or topic no longer exists.</summary>
public sealed record RedriveResult(long Redriven, long Missing)
{
    /// <summary>Reports the result to people.</summary>
    public string Describe() =>
        $"Put {Counted.Of(Redriven, "record")} back."
        + (Missing == 0 ? "" : $" {Missing} more had no copy in their dead letters, or no topic.");
}
