namespace StreamCoord.Log;

/// <summary>
/// The changes that a leader's push applies to a follower's log. Immutable; the batch memory is borrowed until the task completes.
/// </summary>
public sealed record FollowedChange
{
    /// <summary>The log end offset when the change was decided. If the log is shorter by now, the change fails.</summary>
    public Offset PlannedFor { get; init; } = Offset.None;

    /// <summary>
    /// Step 1: raise the log start offset to this value, discarding the entire log if it ends earlier. Ignored if it is below the current
    /// start or <see cref="Offset.None"/>.
    /// </summary>
    public Offset BeginAt { get; init; } = Offset.None;

    /// <summary>The leader's first readable offset. If it is below <see cref="BeginAt"/>, the records between are in the tier.</summary>
    public Offset? ReadableFrom { get; init; }

    /// <summary>
    /// The producer state at <see cref="BeginAt"/>, from <see cref="Reading.LogLookups.SnapshotProducersAsync"/>, or null.
    /// </summary>
    public byte[]? Producers { get; init; }

    /// <summary>Step 2: truncate the log to this offset; <see cref="Offset.None"/> to skip.</summary>
    public Offset CutTo { get; init; } = Offset.None;

    /// <summary>
    /// Step 3: append these batches unchanged, with the leader's offsets and epochs. Compaction on the leader may have left gaps between
    /// them.
    /// </summary>
    public ReadOnlyMemory<byte> Batches { get; init; }

    /// <summary>True to flush before the task completes; otherwise the flush happens after <c>flush.ms</c>.</summary>
    public bool MustFlush { get; init; }

    /// <summary>True if the caller never blocks when it resumes, so that the disk thread may resume it.</summary>
    public bool ResumesInline { get; init; }
}
