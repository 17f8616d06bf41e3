namespace StreamCoord.Topics;

/// <summary>
/// One topic: its identity, partition count, assignment and configuration. Key: the topic's name. A call that changes
/// something returns when the change is durable.
/// </summary>
[Alias("StreamCoord.ITopicGrain")]
internal interface ITopicGrain : IGrainWithStringKey
{
    /// <summary>Creates the topic, or returns <see cref="ErrorCode.TopicAlreadyExists"/>.</summary>
    [Alias("Create")]
    Task<TopicReply> Create(CreateTopicRequest request);

    /// <summary>Describes the topic, or returns <see cref="ErrorCode.UnknownTopicOrPartition"/>.</summary>
    [Alias("Describe")]
    Task<TopicReply> Describe();

    /// <summary>
    /// Describes the topic, creating it with the defaults if it is missing and <c>Topics:AutoCreate</c> is on. For producers.
    /// </summary>
    [Alias("DescribeOrCreate")]
    Task<TopicReply> DescribeOrCreate();

    /// <summary>Increases the partition count to <paramref name="partitionCount"/>. It cannot be decreased.</summary>
    /// <param name="partitionCount">The new count.</param>
    /// <param name="validateOnly">Validates the request without applying it.</param>
    /// <param name="assignments">The replicas of each new partition, preferred leader first; null assigns them automatically.</param>
    [Alias("SetPartitionCount")]
    Task<TopicReply> SetPartitionCount(int partitionCount, bool validateOnly, IReadOnlyList<IReadOnlyList<NodeId>>? assignments = null);

    /// <summary>
    /// Starts a partition reassignment (KIP-455) and returns. Old replicas are removed once all others are in sync.
    /// <see cref="PartitionAssignment.Adding"/> and <see cref="PartitionAssignment.Removing"/> show the progress. Also works for internal
    /// topics.
    /// </summary>
    /// <param name="partition">The partition's number.</param>
    /// <param name="target">
    /// The target replicas, preferred leader first; replaces any pending target. Null cancels the reassignment, or returns
    /// <see cref="ErrorCode.NoReassignmentInProgress"/>.
    /// </param>
    /// <param name="keepsFactor">Whether to reject a different replica count with <see cref="ErrorCode.InvalidReplicationFactor"/>.</param>
    [Alias("MoveReplicas")]
    Task<TopicReply> MoveReplicas(int partition, IReadOnlyList<NodeId>? target, bool keepsFactor = false);

    /// <summary>
    /// Elects the preferred (first) replica as leader (KIP-460). Returns <see cref="ErrorCode.ElectionNotNeeded"/> if it already leads, or
    /// <see cref="ErrorCode.PreferredLeaderNotAvailable"/> if it cannot.
    /// </summary>
    [Alias("ElectPreferredLeader")]
    Task<TopicReply> ElectPreferredLeader(int partition);

    /// <summary>Applies the config changes atomically.</summary>
    [Alias("AlterConfigs")]
    Task<TopicReply> AlterConfigs(IReadOnlyList<ConfigChange> changes, bool validateOnly);

    /// <summary>Permanently deletes the topic and its records.</summary>
    [Alias("Delete")]
    Task<TopicReply> Delete();
}
