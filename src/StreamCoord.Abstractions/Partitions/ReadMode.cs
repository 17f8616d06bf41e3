namespace StreamCoord.Partitions;

/// <summary>What the caller of a read can cope with.</summary>
public enum ReadMode
{
    /// <summary>It resumes on the thread pool, and gets the batches in memory.</summary>
    Pooled,

    /// <summary>It may resume on a disk thread, so it must not block.</summary>
    Inline,

    /// <summary>The same, and it may get <see cref="FileRecords"/>.</summary>
    InlineOrFiles,
}
