using StreamCoord.Groups;

namespace StreamCoord.Shares;

/// <summary>
/// An operator's changes to a queue. None is atomic, and each can be repeated after an <see cref="OperationRefusedException"/>. The caller
/// checks permissions. Thread-safe.
/// </summary>
internal interface IQueueOperations
{
    /// <summary>Runs or purges the unfinished jobs with these ids, or else all below <paramref name="ends"/>, or else all.</summary>
    Task<JobReport> ChangeJobsAsync(
        string groupId,
        SharePartitionId[] partitions,
        JobAction action,
        IReadOnlyList<string>? ids,
        IReadOnlyDictionary<SharePartitionId, long>? ends
    );

    /// <summary>Finds where the dead letters of a queue or a consumer group are. Returns null if there is no such group.</summary>
    Task<LetterSource?> FindLettersAsync(string groupId);

    Task<long> CountLettersAsync(LetterSelection selection, CancellationToken stop);

    Task<JobReport> PurgeLettersAsync(LetterSelection selection, CancellationToken stop);

    /// <summary>Turns dead letters into jobs again. Each letter names its topic, which <paramref name="mayWrite"/> must allow.</summary>
    Task<JobReport> RedriveAsync(LetterSelection selection, Func<string, bool> mayWrite, CancellationToken stop);

    /// <summary>Moves the start of a queue that has no workers.</summary>
    Task ResetAsync(string groupId, IEnumerable<TopicPartition> partitions, ResetTarget target, CancellationToken stop);

    /// <summary>Deletes the share group, and the one that tracks its dead letters. The topics stay.</summary>
    Task<GroupReply> DeleteAsync(string groupId);
}

/// <summary>The dead letter topic of a group. <paramref name="Topic"/> is null while it does not exist.</summary>
internal sealed record LetterSource(string GroupId, string TopicName, SharedTopic? Topic, bool IsQueue)
{
    public SharePartitionId[] Partitions => [.. Topic?.Partitions ?? []];

    /// <summary>Says why the letters cannot be used, or returns null. A consumer creates its topic only with its first letter.</summary>
    public string? Problem => IsQueue && Topic is null ? $"The dead letter topic '{TopicName}' of queue '{GroupId}' does not exist." : null;
}

/// <summary>A group's letters: those with these ids, those with this text in their reason, or else all. Ends limit the last two.</summary>
internal sealed record LetterSelection(
    LetterSource Source,
    IReadOnlyList<string>? Ids = null,
    string? Reason = null,
    IReadOnlyDictionary<SharePartitionId, long>? Ends = null
)
{
    public string GroupId => Source.GroupId;
}

/// <summary>The jobs that were changed, those that were left as they are, and the reasons for the first of those.</summary>
internal sealed record JobReport(long Changed, long Refused, IReadOnlyList<string> Problems);
