namespace StreamCoord.Backups;

/// <summary>
/// Fills a new topic with the batches of a backup. Every call can be repeated, and is committed on completion. Thread-safe. Calls throw
/// <see cref="OperationRefusedException"/>.
/// </summary>
internal interface ITopicRestores
{
    /// <summary>Describes an unfinished restore. Refuses any other topic.</summary>
    Task<RestoreProgress> DescribeAsync(string topic);

    /// <summary>Creates the topic read-only, or finds the unfinished restore with the same id. The configs are the original's.</summary>
    Task<RestoreProgress> BeginAsync(
        string topic,
        string id,
        int partitionCount,
        long sizeBytes,
        IReadOnlyDictionary<string, string> configs,
        (string Topic, IReadOnlyList<string>? Acls) source
    );

    /// <summary>Appends the batches that the log lacks, at their own offsets. The log must have reached <paramref name="from"/>.</summary>
    Task AppendAsync(TopicPartition partition, TopicId topicId, Offset from, Memory<byte> batches);

    /// <summary>Ends the open transactions, and makes the topic writable.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="topicId">Its id.</param>
    /// <param name="ranges">The offsets of each partition in the backup. The logs must have reached their ends.</param>
    /// <param name="committed">The producers whose open transactions are committed. The others are aborted.</param>
    Task FinishAsync(string topic, TopicId topicId, IReadOnlyList<(Offset Start, Offset End)> ranges, long[] committed);
}

/// <summary>An unfinished restore, with the high watermark of each partition. Immutable.</summary>
internal sealed record RestoreProgress(string Id, TopicId TopicId, IReadOnlyList<Offset> Ends);
