namespace StreamCoord.Partitions;

/// <summary>The response to a search for an offset by time (Kafka's ListOffsets).</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Offset">The offset found, or <see cref="StreamCoord.Offset.None"/> when no record qualifies.</param>
/// <param name="TimestampMs">The timestamp of the record found, or -1. Milliseconds since 1970.</param>
/// <param name="LeaderEpoch">The epoch the record was written in.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.OffsetReply")]
public sealed record OffsetReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] Offset Offset,
    [property: Id(3)] long TimestampMs,
    [property: Id(4)] LeaderEpoch LeaderEpoch
);

/// <summary>The special timestamps of Kafka's ListOffsets.</summary>
public static class OffsetTimestamps
{
    /// <summary>The high watermark.</summary>
    public const long Latest = -1;

    /// <summary>The log start offset.</summary>
    public const long Earliest = -2;

    /// <summary>The record with the largest timestamp (KIP-734).</summary>
    public const long MaxTimestamp = -3;

    /// <summary>The first offset on the leader's disk (KIP-405).</summary>
    public const long EarliestLocal = -4;

    /// <summary>The last uploaded offset (KIP-1005).</summary>
    public const long LatestTiered = -5;

    /// <summary>The first offset that is not yet uploaded (KIP-1023).</summary>
    public const long EarliestPendingUpload = -6;
}

/// <summary>The response to a request that moves the log start offset (Kafka's DeleteRecords).</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="LogStartOffset">The first retained offset.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.DeleteRecordsReply")]
public sealed record DeleteRecordsReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] Offset LogStartOffset
);

/// <summary>The response to a search for the end of an epoch (Kafka's OffsetForLeaderEpoch).</summary>
/// <param name="Error"><see cref="ErrorCode.None"/> on success.</param>
/// <param name="Message">The error message; null on success.</param>
/// <param name="Epoch">
/// The log's newest epoch at or below the requested one; <see cref="LeaderEpoch.Unknown"/> if the requested epoch is newer than any in the
/// log.
/// </param>
/// <param name="EndOffset">The offset after that epoch's last record; <see cref="Offset.None"/> if unknown.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.EpochEndReply")]
public sealed record EpochEndReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] LeaderEpoch Epoch,
    [property: Id(3)] Offset EndOffset
);
