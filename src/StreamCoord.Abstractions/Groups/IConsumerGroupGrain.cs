using Orleans.Metadata;

namespace StreamCoord.Groups;

/// <summary>
/// Coordinates one group's members (classic or KIP-848) and committed offsets. Key: the group id. Expected errors are returned as
/// <see cref="ErrorCode"/>; only a failed grain call (silo shutdown, timeout) throws.
/// </summary>
/// <remarks>All methods may run interleaved with each other, and two calls of one caller need not arrive in order.</remarks>
[Alias("StreamCoord.IConsumerGroupGrain"), DefaultGrainType(GrainType)]
internal interface IConsumerGroupGrain : IGrainWithStringKey
{
    /// <summary>The type of the per-silo grain that routes calls to the coordinator.</summary>
    const string GrainType = "consumer-group";

    /// <summary>
    /// Joins the next generation. Completes when the generation starts, which can take up to the longest rebalance timeout of any member.
    /// </summary>
    [Alias("Join"), ResponseTimeout("1.00:00:00")]
    Task<JoinGroupReply> Join(JoinGroupRequest request);

    /// <summary>Gets the member's assignment. Completes when the leader's assignment is durable.</summary>
    [Alias("Sync"), ResponseTimeout("1.00:00:00")]
    Task<SyncGroupReply> Sync(SyncGroupRequest request);

    /// <summary>Keeps a member's session alive. The response signals a rebalance.</summary>
    [Alias("Heartbeat")]
    Task<GroupReply> Heartbeat(HeartbeatRequest request);

    /// <summary>Removes members, with a separate result for each.</summary>
    [Alias("Leave")]
    Task<LeaveGroupReply> Leave(IReadOnlyList<LeavingMember> members);

    /// <summary>Joins, heartbeats or leaves a KIP-848 group. The state in the response is durable.</summary>
    [Alias("ConsumerHeartbeat")]
    Task<ConsumerHeartbeatReply> ConsumerHeartbeat(ConsumerHeartbeatRequest request);

    /// <summary>Describes a KIP-848 group.</summary>
    [Alias("DescribeConsumers")]
    Task<ConsumerGroupDescription> DescribeConsumers();

    /// <summary>Deletes the offsets of a deleted topic; durable when this returns.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="committedUntilMs">
    /// Offsets committed after this time (milliseconds since 1970) belong to a re-created topic and are kept.
    /// </param>
    [Alias("ForgetTopic")]
    Task<GroupReply> ForgetTopic(string topic, long committedUntilMs);

    /// <summary>Commits offsets; those without an error are durable when this returns.</summary>
    [Alias("CommitOffsets")]
    Task<OffsetsReply> CommitOffsets(CommitOffsetsRequest request);

    /// <summary>
    /// Commits offsets in a transaction. Those without an error are durable when this returns and take effect when the transaction commits.
    /// </summary>
    [Alias("CommitTransactionOffsets")]
    Task<OffsetsReply> CommitTransactionOffsets(CommitTransactionOffsetsRequest request);

    /// <summary>Gets committed offsets.</summary>
    /// <param name="partitions">The partitions, or null for all.</param>
    /// <param name="member">The calling member, if its membership should be validated.</param>
    /// <param name="isStable">Whether to return an error for partitions with a pending transactional offset (KIP-447).</param>
    [Alias("FetchOffsets")]
    Task<FetchOffsetsReply> FetchOffsets(IReadOnlyList<TopicPartition>? partitions, FetchingMember? member = null, bool isStable = false);

    /// <summary>Deletes offsets of topics that the group does not subscribe to; durable when this returns.</summary>
    [Alias("DeleteOffsets")]
    Task<OffsetsReply> DeleteOffsets(IReadOnlyList<TopicPartition> partitions);

    /// <summary>Describes the group.</summary>
    [Alias("Describe")]
    Task<GroupDescription> Describe();

    /// <summary>Deletes a group without members, with its offsets; durable when this returns.</summary>
    [Alias("Delete")]
    Task<GroupReply> Delete();

    /// <summary>
    /// Deletes expired offsets, and the group if nothing remains. Called by the silo's maintenance; extra calls are harmless.
    /// </summary>
    [Alias("Maintain")]
    Task Maintain();
}

/// <summary>Lists groups; served by every silo. Key: 0.</summary>
[Alias("StreamCoord.IGroupCatalogueGrain")]
internal interface IGroupCatalogueGrain : IGrainWithIntegerKey
{
    /// <summary>Lists all groups in the cluster with their states. The list is complete unless there is an error.</summary>
    [Alias("List")]
    Task<ListGroupsReply> List();

    /// <summary>Lists the groups that this silo coordinates, for clients that query every broker.</summary>
    [Alias("ListOwn")]
    Task<ListGroupsReply> ListOwn();

    /// <summary>Lists the group ids that have configs, whether or not the group exists.</summary>
    [Alias("ListConfigured")]
    Task<IReadOnlyList<string>> ListConfigured();
}
