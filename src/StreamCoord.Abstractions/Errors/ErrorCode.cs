namespace StreamCoord;

/// <summary>
/// Kafka's error codes, with Kafka's names and numbers. Shared by the grains, the Kafka gateway (which sends the number) and the HTTP
/// gateway (which sends <see cref="ErrorCodes.WireName"/>).
/// </summary>
public enum ErrorCode : short
{
    /// <summary>An unexpected error; see the silo's log.</summary>
    UnknownServerError = -1,

    /// <summary>Success.</summary>
    None = 0,

    /// <summary>The offset is outside the log; the response contains the valid range.</summary>
    OffsetOutOfRange = 1,

    /// <summary>A batch is malformed or its CRC does not match.</summary>
    CorruptMessage = 2,

    /// <summary>No such topic, or no such partition of it.</summary>
    UnknownTopicOrPartition = 3,

    /// <summary>The partition has no leader, or the leader cannot be determined; retriable.</summary>
    LeaderNotAvailable = 5,

    /// <summary>This node does not lead the partition (any more); retriable.</summary>
    NotLeaderOrFollower = 6,

    /// <summary>The request timed out; retriable. The records may still be written.</summary>
    RequestTimedOut = 7,

    /// <summary>A replica's node is down. Sent only to clients that do not support offline replicas.</summary>
    ReplicaNotAvailable = 9,

    /// <summary>A batch is larger than the topic's <c>max.message.bytes</c>.</summary>
    MessageTooLarge = 10,

    /// <summary>The metadata of a committed offset is longer than <c>Groups:OffsetMetadataMax</c>.</summary>
    OffsetMetadataTooLarge = 12,

    /// <summary>The coordinator is still loading its state; retriable.</summary>
    CoordinatorLoadInProgress = 14,

    /// <summary>The coordinator is unavailable, because its log rejects writes or the group is being deleted; retriable.</summary>
    CoordinatorNotAvailable = 15,

    /// <summary>This node is not the coordinator; retriable. The request may still have taken effect.</summary>
    NotCoordinator = 16,

    /// <summary>The topic name is not legal, or the topic is internal.</summary>
    InvalidTopicException = 17,

    /// <summary>A set of batches is larger than the topic's <c>segment.bytes</c>.</summary>
    RecordListTooLarge = 18,

    /// <summary>Fewer replicas are in sync than <c>min.insync.replicas</c>; retriable. Nothing was written.</summary>
    NotEnoughReplicas = 19,

    /// <summary>
    /// The batch was written, but the in-sync replicas fell below <c>min.insync.replicas</c> before it was committed; retriable. It may be
    /// lost.
    /// </summary>
    NotEnoughReplicasAfterAppend = 20,

    /// <summary>Acks is not -1, 0 or 1.</summary>
    InvalidRequiredAcks = 21,

    /// <summary>The member's generation is not the group's current one.</summary>
    IllegalGeneration = 22,

    /// <summary>The member's protocol type or protocols are incompatible with those of the other members.</summary>
    InconsistentGroupProtocol = 23,

    /// <summary>The group id is empty.</summary>
    InvalidGroupId = 24,

    /// <summary>The group has no such member. The client must rejoin with an empty member id.</summary>
    UnknownMemberId = 25,

    /// <summary>The session timeout is not between <c>Groups:SessionTimeoutMsMin</c> and <c>Groups:SessionTimeoutMsMax</c>.</summary>
    InvalidSessionTimeout = 26,

    /// <summary>The group is rebalancing; the member must rejoin.</summary>
    RebalanceInProgress = 27,

    /// <summary>The committed offsets of one request do not fit into one batch.</summary>
    InvalidCommitOffsetSize = 28,

    /// <summary>Topic authorization failed.</summary>
    TopicAuthorizationFailed = 29,

    /// <summary>Group authorization failed.</summary>
    GroupAuthorizationFailed = 30,

    /// <summary>Cluster authorization failed.</summary>
    ClusterAuthorizationFailed = 31,

    /// <summary>A timestamp is too far from the leader's clock for the topic.</summary>
    InvalidTimestamp = 32,

    /// <summary>The SASL mechanism is not enabled.</summary>
    UnsupportedSaslMechanism = 33,

    /// <summary>The SASL request is not valid on this listener or in the current state.</summary>
    IllegalSaslState = 34,

    /// <summary>The request's version or format is not supported.</summary>
    UnsupportedVersion = 35,

    /// <summary>The topic exists already.</summary>
    TopicAlreadyExists = 36,

    /// <summary>The partition count is not legal.</summary>
    InvalidPartitions = 37,

    /// <summary>The available nodes cannot satisfy the replication factor.</summary>
    InvalidReplicationFactor = 38,

    /// <summary>The manual replica assignment is invalid.</summary>
    InvalidReplicaAssignment = 39,

    /// <summary>A topic configuration does not exist or its value is out of range.</summary>
    InvalidConfig = 40,

    /// <summary>The request is invalid or inconsistent.</summary>
    InvalidRequest = 42,

    /// <summary>The message format (magic) is not version 2.</summary>
    UnsupportedForMessageFormat = 43,

    /// <summary>
    /// The request violates a topic policy, such as deleting records from a topic whose cleanup policy does not include delete.
    /// </summary>
    PolicyViolation = 44,

    /// <summary>An idempotent producer's sequence number is not the next one.</summary>
    OutOfOrderSequenceNumber = 45,

    /// <summary>An idempotent producer's epoch is older than the newest one seen.</summary>
    InvalidProducerEpoch = 47,

    /// <summary>The operation is not valid in the current transaction state.</summary>
    InvalidTxnState = 48,

    /// <summary>The producer id is not assigned to this transactional id.</summary>
    InvalidProducerIdMapping = 49,

    /// <summary>A transaction timeout that is not between 1 and the service's maximum.</summary>
    InvalidTransactionTimeout = 50,

    /// <summary>The producer's previous transaction is still completing; retriable.</summary>
    ConcurrentTransactions = 51,

    /// <summary>A newer transaction coordinator has fenced this one.</summary>
    TransactionCoordinatorFenced = 52,

    /// <summary>Transactional id authorization failed.</summary>
    TransactionalIdAuthorizationFailed = 53,

    /// <summary>Authorization is disabled, so ACLs are unavailable.</summary>
    SecurityDisabled = 54,

    /// <summary>The operation was skipped because another part of the request failed.</summary>
    OperationNotAttempted = 55,

    /// <summary>The log's disk failed or is full; retriable once space is available.</summary>
    KafkaStorageError = 56,

    /// <summary>The broker has no such log directory.</summary>
    LogDirNotFound = 57,

    /// <summary>SASL authentication failed.</summary>
    SaslAuthenticationFailed = 58,

    /// <summary>A partition reassignment is in progress.</summary>
    ReassignmentInProgress = 60,

    /// <summary>Delegation tokens are turned off, or a silo runs a version without them.</summary>
    DelegationTokenAuthDisabled = 61,

    /// <summary>There is no such delegation token.</summary>
    DelegationTokenNotFound = 62,

    /// <summary>The client is not the token's owner, requester or renewer.</summary>
    DelegationTokenOwnerMismatch = 63,

    /// <summary>The client is anonymous or has logged in with a delegation token, so it cannot manage tokens.</summary>
    DelegationTokenRequestNotAllowed = 64,

    /// <summary>The client may not create delegation tokens for that user.</summary>
    DelegationTokenAuthorizationFailed = 65,

    /// <summary>The delegation token has expired.</summary>
    DelegationTokenExpired = 66,

    /// <summary>The owner or a renewer of a delegation token is not a user.</summary>
    InvalidPrincipalType = 67,

    /// <summary>The group has members, or its offsets belong to a protocol that the service cannot read.</summary>
    NonEmptyGroup = 68,

    /// <summary>There is no such group.</summary>
    GroupIdNotFound = 69,

    /// <summary>The fetch session is not known (any more); the client begins a new one.</summary>
    FetchSessionIdNotFound = 70,

    /// <summary>The request's epoch is not the next one of its fetch session; the client begins a new one.</summary>
    InvalidFetchSessionEpoch = 71,

    /// <summary>The partition's leader does not have the listener that the client uses.</summary>
    ListenerNotFound = 72,

    /// <summary>The cluster has <c>delete.topic.enable=false</c>.</summary>
    TopicDeletionDisabled = 73,

    /// <summary>The caller's leader epoch is older than the current one.</summary>
    FencedLeaderEpoch = 74,

    /// <summary>The caller's leader epoch is newer than the one known here.</summary>
    UnknownLeaderEpoch = 75,

    /// <summary>The compression codec is not known.</summary>
    UnsupportedCompressionType = 76,

    /// <summary>The offset exists but is not available yet; retriable.</summary>
    OffsetNotAvailable = 78,

    /// <summary>The member must rejoin with the member id in the response (KIP-394).</summary>
    MemberIdRequired = 79,

    /// <summary>The preferred leader is down or cannot take over.</summary>
    PreferredLeaderNotAvailable = 80,

    /// <summary>The group has as many members as <c>Groups:MembersMax</c> allows.</summary>
    GroupMaxSizeReached = 81,

    /// <summary>Another member has joined with the same group.instance.id and taken this one's place (KIP-345).</summary>
    FencedInstanceId = 82,

    /// <summary>No eligible replica is alive.</summary>
    EligibleLeadersNotAvailable = 83,

    /// <summary>The partition already has the requested leader. Retriable in Kafka, because the client's metadata is stale.</summary>
    ElectionNotNeeded = 84,

    /// <summary>There is no reassignment to cancel.</summary>
    NoReassignmentInProgress = 85,

    /// <summary>The topic's offsets cannot be deleted: the group subscribes to it.</summary>
    GroupSubscribedToTopic = 86,

    /// <summary>A record breaks a rule: count, deltas, control batch, or a null key in a compacted topic.</summary>
    InvalidRecord = 87,

    /// <summary>An open transaction has a pending offset for the partition. Retry after it completes.</summary>
    UnstableOffsetCommit = 88,

    /// <summary>The quota is used up; the client may try again after the throttle time.</summary>
    ThrottlingQuotaExceeded = 89,

    /// <summary>A newer producer with the same transactional id has fenced this one.</summary>
    ProducerFenced = 90,

    /// <summary>The resource does not exist.</summary>
    ResourceNotFound = 91,

    /// <summary>The request names a resource twice.</summary>
    DuplicateResource = 92,

    /// <summary>The credential is invalid or too weak.</summary>
    UnacceptableCredential = 93,

    /// <summary>The feature level is invalid.</summary>
    InvalidUpdateVersion = 95,

    /// <summary>No topic has this id.</summary>
    UnknownTopicId = 100,

    /// <summary>The cluster has no broker with this id.</summary>
    BrokerIdNotRegistered = 102,

    /// <summary>The topic id does not match the caller's.</summary>
    InconsistentTopicId = 103,

    /// <summary>There is no such transactional id.</summary>
    TransactionalIdNotFound = 105,

    /// <summary>The fetch session uses topic names and the request uses topic ids, or vice versa.</summary>
    FetchSessionTopicIdError = 106,

    /// <summary>The member epoch is fenced. The member must release its partitions and rejoin (KIP-848).</summary>
    FencedMemberEpoch = 110,

    /// <summary>Another member still holds this group.instance.id. The client can retry or fail.</summary>
    UnreleasedInstanceId = 111,

    /// <summary>The requested assignor is not supported.</summary>
    UnsupportedAssignor = 112,

    /// <summary>The member epoch is stale. Retry with the epoch from the next heartbeat.</summary>
    StaleMemberEpoch = 113,

    /// <summary>A request for a controller endpoint was sent to a broker endpoint.</summary>
    MismatchedEndpointType = 114,

    /// <summary>There are no endpoints of this type.</summary>
    UnsupportedEndpointType = 115,

    /// <summary>The client's metrics subscription has changed; it must request the new one.</summary>
    UnknownSubscriptionId = 117,

    /// <summary>The client's metrics exceed the size limit.</summary>
    TelemetryTooLarge = 118,

    /// <summary>The transaction cannot continue. The producer must abort it and can then start another (KIP-890).</summary>
    TransactionAbortable = 120,

    /// <summary>The member does not hold the record.</summary>
    InvalidRecordState = 121,

    /// <summary>The share session has ended.</summary>
    ShareSessionNotFound = 122,

    /// <summary>The share session expects another epoch.</summary>
    InvalidShareSessionEpoch = 123,

    /// <summary>The regular expression is invalid or too complex.</summary>
    InvalidRegularExpression = 128,

    /// <summary>The client has reached another cluster or broker than it meant, and must bootstrap again (KIP-1242).</summary>
    RebootstrapRequired = 129,

    /// <summary>The topology of a Kafka Streams application is invalid.</summary>
    StreamsInvalidTopology = 130,

    /// <summary>The broker has too many share sessions.</summary>
    ShareSessionLimitReached = 133,
}
