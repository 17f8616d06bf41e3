using Orleans.Metadata;

namespace StreamCoord.Partitions;

/// <summary>
/// One partition, led by the silo named in the leadership table. Key: <see cref="TopicPartition.ToString"/>. Handles whole batches, never
/// single records, and does not copy them within a silo. Expected errors are returned as <see cref="ErrorCode"/>; only a failed grain call
/// (silo shutdown, timeout) throws.
/// </summary>
/// <remarks>Calls can interleave and arrive out of order. To order two appends, wait for the first reply.</remarks>
[Alias("StreamCoord.IPartitionGrain"), DefaultGrainType(GrainType)]
internal interface IPartitionGrain : IGrainWithStringKey
{
    /// <summary>The type of the per-silo grain that routes calls to the leader.</summary>
    const string GrainType = "partition";

    /// <summary>Appends batches atomically and contiguously. Completes when <see cref="AppendRequest.Acks"/> is satisfied.</summary>
    [Alias("Append")]
    Task<AppendReply> Append(AppendRequest request);

    /// <summary>Starts a coordinator's term on an internal topic. The new leader epoch fences appends from earlier terms.</summary>
    [Alias("BeginTerm")]
    Task<TermReply> BeginTerm();

    /// <summary>Returns batches below the high watermark, waiting for some when there are none yet.</summary>
    [Alias("Fetch")]
    Task<FetchReply> Fetch(FetchRequest request);

    /// <summary>
    /// Finds the first record at or after <paramref name="timestampMs"/> (milliseconds since 1970), or resolves one of
    /// <see cref="OffsetTimestamps"/>. Considers only records visible at the isolation level.
    /// </summary>
    [Alias("FindOffset")]
    Task<OffsetReply> FindOffset(long timestampMs, IsolationLevel isolation = IsolationLevel.ReadUncommitted);

    /// <summary>
    /// Writes a commit or abort marker; durable on success. Rejected if the partition has seen a newer producer epoch
    /// (<see cref="ErrorCode.InvalidProducerEpoch"/>) or coordinator epoch (<see cref="ErrorCode.TransactionCoordinatorFenced"/>).
    /// </summary>
    [Alias("WriteMarker")]
    Task<MarkerReply> WriteMarker(ProducerMarker marker);

    /// <summary>
    /// Advances the log start offset to <paramref name="before"/>, or to the high watermark for <see cref="Offset.None"/>. Once this
    /// returns, earlier records are unreadable, even after a crash.
    /// </summary>
    [Alias("DeleteRecords")]
    Task<DeleteRecordsReply> DeleteRecords(Offset before);

    /// <summary>
    /// Finds the end offset of an epoch, so that clients can detect truncation after a leader change (KIP-320).
    /// <paramref name="currentEpoch"/> is the caller's leader epoch, or <see cref="LeaderEpoch.Unknown"/>. An older one returns
    /// <see cref="ErrorCode.FencedLeaderEpoch"/>, a newer one <see cref="ErrorCode.UnknownLeaderEpoch"/>.
    /// </summary>
    [Alias("FindEpochEnd")]
    Task<EpochEndReply> FindEpochEnd(LeaderEpoch epoch, LeaderEpoch currentEpoch);

    /// <summary>The idempotent producers that the leader tracks, ordered by id.</summary>
    [Alias("DescribeProducers")]
    Task<ProducersReply> DescribeProducers();

    /// <summary>The leader's state.</summary>
    [Alias("Describe")]
    Task<PartitionDescription> Describe();

    /// <summary>Reads and verifies the whole log. Appends and reads continue meanwhile.</summary>
    [Alias("Verify"), ResponseTimeout("01:00:00")]
    Task<VerifyReply> Verify();

    /// <summary>
    /// Runs any due retention and compaction on the leader. Each silo also maintains its replicas periodically; extra calls are harmless.
    /// </summary>
    [Alias("Maintain"), ResponseTimeout("01:00:00")]
    Task Maintain();

    /// <summary>Applies the topic's changed configuration. Called by the topic grain.</summary>
    [Alias("Reconfigure")]
    Task Reconfigure();

    /// <summary>
    /// Permanently deletes the partition's replicas on all live silos. Called by the topic grain when the topic is deleted.
    /// </summary>
    [Alias("Remove")]
    Task Remove(TopicId topicId);
}
