using StreamCoord.Groups;

namespace StreamCoord.Shares;

/// <summary>
/// An operator's changes to a queue. None is atomic, and each can be repeated after an <see cref="OperationRefusedException"/>. The caller
/// checks permissions. Thread-safe.
/// </summary>
internal interface IQueueOperations
{
    /// <summary>Runs or purges the unfinished jobs with these ids, or all if <paramref name="ids"/> is null.</summary>
    Task<JobReport> ChangeJobsAsync(string groupId, SharePartitionId[] partitions, JobAction action, IReadOnlyList<string>? ids);

    Task<long> CountLettersAsync(LetterSelection selection, CancellationToken stop);

    Task<JobReport> PurgeLettersAsync(LetterSelection selection, CancellationToken stop);

    /// <summary>Turns dead letters into jobs again. Each letter names its topic, which <paramref name="mayWrite"/> must allow.</summary>
    Task<JobReport> RedriveAsync(LetterSelection selection, Func<string, bool> mayWrite, CancellationToken stop);

    /// <summary>Moves the start of a queue that has no workers.</summary>
    Task ResetAsync(string groupId, IEnumerable<TopicPartition> partitions, ResetTarget target, CancellationToken stop);

    /// <summary>Deletes the share group, and the one that tracks its dead letters. The topics stay.</summary>
    Task<GroupReply> DeleteAsync(string groupId);
}

/// <summary>A queue's letters in its dead letter topic: those with these ids, those with this text in their reason, or else all.</summary>
internal sealed record LetterSelection(string GroupId, SharedTopic Topic, IReadOnlyList<string>? Ids = null, string? Reason = null);

/// <summary>The jobs that were changed, those that were left as they are, and the reasons for the first of those.</summary>
internal sealed record JobReport(long Changed, long Refused, IReadOnlyList<string> Problems);
