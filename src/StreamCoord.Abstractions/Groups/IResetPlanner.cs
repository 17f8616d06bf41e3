namespace StreamCoord.Groups;

/// <summary>Decides where a reset moves a consumer group or a queue. Uses no cached offsets. Thread-safe.</summary>
internal interface IResetPlanner
{
    /// <summary>Returns the offset that the group would read next, and the high watermark.</summary>
    /// <exception cref="OperationRefusedException">The partition cannot be read.</exception>
    Task<(Offset Next, Offset End)> PlanAsync(TopicPartition partition, ResetTarget target, CancellationToken stop);
}

/// <summary>The first record at or after both a time and an offset, or the end of the log if there is none.</summary>
/// <param name="TimestampMs">Milliseconds since 1970, or one of <see cref="Partitions.OffsetTimestamps"/>.</param>
/// <param name="OffsetMin">The lowest offset.</param>
internal readonly record struct ResetTarget(long TimestampMs, long OffsetMin = 0);
