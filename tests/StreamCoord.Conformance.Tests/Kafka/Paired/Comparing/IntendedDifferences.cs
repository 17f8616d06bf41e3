using System.Globalization;
using System.Text.RegularExpressions;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;

/// <summary>
/// Every way in which the generated sequences may differ from Kafka 4.3. The protocol's page is generated from this list. An entry needs a
/// reason that a user would accept; any other difference is a fault.
/// </summary>
internal static class IntendedDifferences
{
    private const string Any = ".*";
    private const string EmptyTopic = @"\{((Name|Topic|TopicName|TopicId|ProducerId)=\S+ ?){1,2}\}";
    private const string Served = @"\(served\)";
    private const string Absent = Difference.Absent;
    private const string Errors = @"(.*\.)?\w*ErrorCode";
    private const string ConfigApis = "CreateTopics|DescribeConfigs";

    public static IReadOnlyList<IntendedDifference> All { get; } =
    [
        new(
            "Error messages and the descriptions of configs have other words.",
            "Programs act on the error codes.",
            In(Any, @"(.*\.)?(\w*ErrorMessage|Documentation|StatusDetail)")
        ),
        new(
            "Topics, partitions and other named entries can be in another order.",
            "The protocol defines none, and Kafka's is mostly that of a hash table.",
            In(Any, @".*(?<!Records)\.\(order\)")
        ),
        new(
            "A fetch never ends with part of a batch, and has an empty list of aborted transactions where Kafka can have none.",
            "Clients discard that part, so its room goes to the next partition. They treat both lists alike.",
            In("Fetch", @"Responses(\.Partitions(\.Records)?)?", Absent, when: HasFilledItsLimitWithAPart),
            In("Fetch", @".*\.AbortedTransactions", "null", @"\[\]"),
            In("Fetch|ShareFetch", @".*\(partial batch\)", "True", "False")
        ),
        new(
            "Once a batch does not fit into a fetch's limit, the later partitions return only their offsets.",
            "Kafka reads all of them in search of smaller batches. The next fetch gets those.",
            In("Fetch", @"Responses\.Partitions\.Records", ours: Absent, when: IsAfterASkippedBatch)
        ),
        new(
            "Topics have [more configs](../operating/topic-configs.md).",
            "They control features that Kafka 4.3 lacks.",
            In(ConfigApis, @"\w+\.Configs", Absent, @"\{Name='(streamcoord|confluent|errors\.deadletterqueue)\..*")
        ),
        new(
            "`flush.messages` is 1 and `flush.ms` is 1000 by default.",
            "Acknowledged records survive a power failure.",
            In(ConfigApis, @"\w+\.Configs\.(Value|Synonyms.*)", when: found => found.Place.Contains("'flush.", StringComparison.Ordinal))
        ),
        new(
            "`share.isolation.level` is `read_committed` by default.",
            "A share consumer cannot choose its isolation, and must not do the work of an aborted transaction.",
            In(ConfigApis, @"\w+\.Configs\.(Value|Synonyms.*)", when: found =>
                found.Place.Contains("'share.isolation.level'", StringComparison.Ordinal)
            )
        ),
        new(
            "An unset `min.insync.replicas` is described as a default, not as a dynamic config of the cluster.",
            "Kafka's controller writes that config itself. StreamCoord leaves it unset.",
            In(ConfigApis, @"\w+\.Configs\.(ConfigSource|Synonyms.*)", when: found =>
                found.Place.Contains("'min.insync.replicas'", StringComparison.Ordinal)
            )
        ),
        new(
            "With an error, the offsets, epochs and lists beside it can have other placeholders, or real values.",
            "Clients read only the error. Kafka's own placeholders vary with its cause.",
            In(
                Any,
                @"(.*\.)?(HighWatermark|LastStableOffset|LogStartOffset|AbortedTransactions|ProducerEpoch"
                    + @"|GroupState|\w*AuthorizedOperations|EndpointType|Mechanisms|Status)",
                when: found => found.IsBesideError
            ),
            In("JoinGroup", "MemberId", "''", when: found => found.IsBesideError),
            In("CreateTopics", "Topics.Configs", @"\[\]", "null", found => found.IsBesideError)
        ),
        new(
            "If a request has two faults, the error can name the other one.",
            "Both are true.",
            In("(Incremental)?AlterConfigs", Errors, "INVALID_(CONFIG|REQUEST)", "UNKNOWN_TOPIC_OR_PARTITION"),
            In("Fetch", Errors, "INCONSISTENT_TOPIC_ID", "UNKNOWN_LEADER_EPOCH"),
            In("SyncGroup", Errors, "INCONSISTENT_GROUP_PROTOCOL", "REBALANCE_IN_PROGRESS"),
            In("(Incremental)?AlterConfigs", Errors, "INVALID_REQUEST", "INVALID_CONFIG", found => found.RequestRepeats),
            In("TxnOffsetCommit", Errors, "TRANSACTION_ABORTABLE|INVALID_(TXN_STATE|PRODUCER_.*)", "ILLEGAL_GENERATION|UNKNOWN_MEMBER_ID"),
            In("ConsumerGroupHeartbeat", Errors, "UNSUPPORTED_ASSIGNOR", "GROUP_ID_NOT_FOUND"),
            In("DeleteRecords", Errors, "UNKNOWN_TOPIC_OR_PARTITION", "POLICY_VIOLATION"),
            In("Produce", Errors, "UNKNOWN_TOPIC_(OR_PARTITION|ID)", "INVALID_REQUIRED_ACKS")
        ),
        new(
            "A topic or group that a request names twice can be answered once or twice, and a topic without partitions can be left out.",
            "Clients look entries up by name. Kafka does both, depending on the API.",
            In("(?!Fetch).*", @".*\(repeats\)", when: found => found.RequestRepeats),
            In("Fetch", @"Responses\.\(repeats\)"),
            In(Any, Any, EmptyTopic, Absent),
            In(Any, Any, Absent, EmptyTopic)
        ),
        new(
            "A produce request that names a partition twice appends both batches.",
            "Kafka drops the first without an error.",
            In("Produce", Any, when: found => found.RequestRepeats)
        ),
        new(
            "After `acks=0` or `1`, a fetch returns the records only once they are flushed. Their offsets are valid at once.",
            "Readers never see a record that a power failure can take back. A waiting reader causes the flush.",
            In("Fetch", @"Responses\.Partitions\.(HighWatermark|LastStableOffset|AbortedTransactions|Records.*)|\(timing\)", when: found =>
                found.IsBeforeFlush
            )
        ),
        new(
            "Zstandard batches are accepted before Produce 7.",
            "A batch names its codec, so the version adds nothing.",
            In("Produce", Errors, "UNSUPPORTED_COMPRESSION_TYPE", when: found => found.Version < 7),
            In("Produce", @"\(outcome\)", "a closed connection", when: found =>
                found.Version < 7 && ((ProduceRequest)found.Request).TopicData.SelectMany(topic => topic.PartitionData).Any(IsZstd)
            )
        ),
        new(
            "A batch that Java's consumers cannot decompress gets INVALID_RECORD, or CORRUPT_MESSAGE if it is damaged.",
            "Kafka refuses it too, mostly with UNKNOWN_SERVER_ERROR, which does not name the cause.",
            In("Produce", Errors, "UNKNOWN_SERVER_ERROR|INVALID_RECORD", "INVALID_RECORD|CORRUPT_MESSAGE", found =>
                ((ProduceRequest)found.Request).TopicData is [{ PartitionData: [var only] }] && CodecOf(only) != CompressionCodec.None
            )
        ),
        new(
            "Bytes after the end of a batch's gzip or LZ4 data are refused. Not generated.",
            "Java ignores them, but other decoders can take them for more records."
        ),
        new(
            "A batch that is compressed again for the topic's `compression.type` has other bytes.",
            "The records are the same. The libraries differ.",
            In("Fetch", @".*\.Records\.Bytes", when: found => found.Place.Contains("'recompressed'", StringComparison.Ordinal))
        ),
        new(
            "`compression.gzip.level` can be 0.",
            "It is gzip's level without compression, which every client reads.",
            In("IncrementalAlterConfigs", Errors, "INVALID_CONFIG", "NONE", found =>
                found.Request
                    is IncrementalAlterConfigsRequest { Resources: [{ Configs: [{ Name: "compression.gzip.level", Value: "0" }] }] }
            )
        ),
        new(
            "If an idempotent producer's first batch to a partition fails, the batches in flight after it get NOT_LEADER_OR_FOLLOWER.",
            "librdkafka would take their success as the acknowledgement of the first.",
            In("Produce", Errors, "OUT_OF_ORDER_SEQUENCE_NUMBER", "NOT_LEADER_OR_FOLLOWER")
        ),
        new(
            "A new leader answers a producer's first gap in sequence numbers with NOT_LEADER_OR_FOLLOWER. Not generated.",
            "librdkafka can send a later batch before it resends the unanswered ones. Any other answer makes it double or lose those."
        ),
        new(
            "In a fetch session, a deleted topic is reported as UNKNOWN_TOPIC_ID, and the fetch waits for its other partitions.",
            "The request names it by id. Clients refresh their metadata after either error.",
            In("Fetch", @"\(timing\)", "at once", when: found =>
                found.KafkasResponse is FetchResponse kafka
                && kafka.Responses.Any(topic => topic.Partitions.Any(one => one.ErrorCode == (short)ErrorCode.InconsistentTopicId))
            ),
            In("Fetch", Errors, "UNKNOWN_TOPIC_OR_PARTITION|INCONSISTENT_TOPIC_ID", "UNKNOWN_TOPIC_ID", found =>
                found.Request is FetchRequest { SessionEpoch: > 0 }
            )
        ),
        new(
            "The cursor of DescribeTopicPartitions can name a topic that the request does not.",
            "The page begins at the next name, as it does for all topics.",
            In("DescribeTopicPartitions", "Topics.*|NextCursor", when: found =>
                found.Request is DescribeTopicPartitionsRequest { Cursor: { } cursor } describe
                && describe.Topics.All(topic => topic.Name != cursor.TopicName)
            )
        ),
        new(
            "A transactional id that never began a transaction has no start time, and no duration to filter by.",
            "Kafka counts from its abort, or from 1970.",
            In("DescribeTransactions", @".*\.TransactionStartTimeMs", "now", "-1", found =>
                found.OurEntry is DescribeTransactionsResponse.TransactionStateData { TransactionState: "CompleteAbort" or "Empty" }
            ),
            In("ListTransactions", "TransactionStates", ".*'Empty'}", Absent, found =>
                found.Request is ListTransactionsRequest { DurationFilter: >= 0 }
            )
        ),
        new(
            "AddPartitionsToTxn with `VerifyOnly` gives all partitions the same result.",
            "Only Kafka's brokers send it.",
            In("AddPartitionsToTxn", Errors, when: found =>
                found.Request is AddPartitionsToTxnRequest { Transactions: [{ VerifyOnly: true }] }
            )
        ),
        new(
            "A coordinator's epoch and a disk's free space have other values.",
            "They belong to the installation.",
            In("DescribeProducers", @".*\.CoordinatorEpoch", "[0-9]+", "[0-9]+"),
            In("DescribeLogDirs", "Results.UsableBytes", "[0-9]+", "[0-9]+")
        ),
        new(
            "Of several invalid records in a batch, the response names the first.",
            "Validation stops there, and the whole batch is refused either way.",
            In("Produce", @".*\.RecordErrors", ours: Absent, when: found =>
                found.OurEntry is ProduceResponse.PartitionProduceResponse { RecordErrors.Count: 1 }
            )
        ),
        new(
            "A waiting JoinGroup or SyncGroup gets an error when its member leaves or sends another.",
            "Kafka never answers it.",
            In("JoinGroup|SyncGroup", @"\(timing\)", "never", ".*ErrorCode=(REBALANCE_IN_PROGRESS|UNKNOWN_MEMBER_ID).*")
        ),
        new(
            "Without an initial rebalance delay, a group's first member also waits for one that has just got its id. Not generated.",
            "Both then join in one rebalance."
        ),
        new(
            "A classic group's only member can change its protocol.",
            "No other member has to support it.",
            In("JoinGroup", "ErrorCode", "INCONSISTENT_GROUP_PROTOCOL", "NONE", found =>
                found.OurEntry is JoinGroupResponse { Members.Count: 1 }
            )
        ),
        new(
            "A classic group rebalances when a static member restarts with other topics. Not generated.",
            "In Kafka, the new topics are not assigned until something else causes a rebalance."
        ),
        new(
            "A member's pattern is resolved at once, with the ACLs of that member's own user. Not generated.",
            "Kafka can take 10 s for a new topic and 10 minutes for an ACL, and uses the ACLs of any one member for all."
        ),
        new(
            "A pattern cannot name a Unicode script, such as `\\p{Greek}`, and has a [limited size](../limits.md). Not generated.",
            "Topic names are ASCII. The limit bounds the time and memory of a match."
        ),
        new(
            "A pattern can repeat a literal brace, set `(?i)` in one alternative, or repeat an empty one 1,000 times. Not generated.",
            "They are valid RE2. Kafka's library refuses the first, can lose the flag of the second, and fails on the third."
        ),
        new(
            "A static member that has left and returned cannot commit with an epoch from before it got the partition. Not generated.",
            "Another member may have committed since. Kafka forgets these epochs when the member leaves."
        ),
        new(
            "While a coordinator moves, OffsetFetch gets COORDINATOR_LOAD_IN_PROGRESS. Not generated.",
            "After NOT_COORDINATOR or COORDINATOR_NOT_AVAILABLE, librdkafka does not ask again, and never starts to fetch."
        ),
        new(
            "If a coordinator lacks the client's listener, the broker that is asked names itself. Not generated.",
            "It forwards the requests. In Kafka, the group or transaction is unavailable."
        ),
        new(
            "A static member of a consumer group can join again with the member id that it has.",
            "It is the same process, whose response was lost or that was fenced.",
            In("ConsumerGroupHeartbeat", "ErrorCode", "UNRELEASED_INSTANCE_ID", "NONE")
        ),
        new(
            "A share fetch [returns early](../queues.md#differences-from-kafka) while its member has records to acknowledge.",
            "The wait would hold up the acknowledgements.",
            In("ShareFetch", @"\(timing\)", "after the wait", "at once")
        ),
        new(
            "A record that has used half of its deliveries is [sent alone](../queues.md#differences-from-kafka). Not generated.",
            "It then cannot use up the deliveries of others."
        ),
        new(
            "A share group has a topic `dlq.GROUP` for its [dead letters](../queues.md), which is listed with the others. Not compared.",
            "In Kafka, a job that fails is gone."
        ),
        new(
            "While a rejected record is being stored as a dead letter, acknowledging it or a later finished record in another way "
                + "gives INVALID_RECORD_STATE.",
            "The start offset waits for the dead letter. Kafka ignores acknowledgements before that offset, and refuses these after it.",
            In("Share(Fetch|Acknowledge)", Errors, "NONE", "INVALID_RECORD_STATE", found => found.FollowsRejection)
        ),
        new("AlterShareGroupOffsets without topics creates the group. Not generated.", "It is a way to create a queue before its topic."),
        new(
            "Share responses can list or leave out a partition that has no start offset or no new records.",
            "The entry says nothing.",
            In("ShareFetch", @"Responses(\.Partitions)?", Absent, "(?!.*(Error|Acquired)).*"),
            In("DescribeShareGroupOffsets", @"Groups\.Topics(\.Partitions)?", Absent, "(?!.*(Error|StartOffset=[0-9])).*StartOffset=-1.*"),
            In("DescribeShareGroupOffsets", @"Groups\.Topics(\.Partitions)?", "(?!.*(Error|StartOffset=[0-9])).*StartOffset=-1.*", Absent)
        ),
        new(
            "Share requests for an unknown topic or group get an answer or a specific error.",
            "Kafka fails with UNKNOWN_SERVER_ERROR.",
            In("Share(Fetch|Acknowledge)|DescribeShareGroupOffsets", Errors, "UNKNOWN_SERVER_ERROR"),
            In("ShareFetch", @"\(timing\)", when: found =>
                found.KafkasResponse is ShareFetchResponse { ErrorCode: (short)ErrorCode.UnknownServerError }
            ),
            In("DescribeShareGroupOffsets", "Groups.*", when: found =>
                found is { RequestRepeats: true, KafkasResponse: DescribeShareGroupOffsetsResponse kafka }
                && kafka.Groups.Any(group => group.ErrorCode == (short)ErrorCode.UnknownServerError)
            )
        ),
        new(
            "Closing a share session releases its records before the response. Generated only as a sequence's last request.",
            "Another member can have them at once. Kafka releases them a moment later."
        ),
        new(
            "A repeated batch of an idempotent producer gets no append time.",
            "The topic uses the producer's timestamps. Kafka returns one of those.",
            In("Produce", @".*\.LogAppendTimeMs", "[0-9]+", "-1")
        ),
        new(
            "The start and end offsets of a partition without records have no leader epoch.",
            "The epoch serves to detect truncation, and nothing can be truncated.",
            In("ListOffsets", @".*\.LeaderEpoch", "0", "-1", found =>
                found.OurEntry is ListOffsetsResponse.ListOffsetsPartitionResponse { Timestamp: -1 }
            )
        ),
        new(
            "The lookup of the highest timestamp skips records before the log start offset.",
            "Kafka returns an offset that cannot be fetched.",
            In("ListOffsets", @".*\.(Offset|Timestamp|LeaderEpoch)", when: found =>
                found.IsLast && ((ListOffsetsRequest)found.Request).Topics.Any(topic => topic.Partitions.Any(one => one.Timestamp == -3))
            )
        ),
        new(
            "A topic that is only validated gets no id.",
            "It does not exist.",
            In("CreateTopics", "Topics.TopicId", ours: "none", when: found => found.Request is CreateTopicsRequest { ValidateOnly: true })
        ),
        new(
            "AlterPartitionReassignments without topics returns the `AllowReplicationFactorChange` that it was given.",
            "Kafka does so for every other request.",
            In("AlterPartitionReassignments", "AllowReplicationFactorChange", when: found =>
                found.Request is AlterPartitionReassignmentsRequest { Topics.Count: 0 }
            )
        ),
        new(
            "An ACL that two filters of a deletion match is reported for the first.",
            "It is deleted once.",
            In("DeleteAcls", "FilterResults.MatchingAcls", ours: Absent, when: found =>
                found.Request is DeleteAclsRequest { Filters.Count: > 1 }
            )
        ),
        new(
            "AlterConfigs refuses a resource that it names twice, and AlterClientQuotas applies both entries. Not generated.",
            "Kafka 4.3 leaves the first unanswered. For the second, it applies one entry and reports an error."
        ),
        new(
            "A group without members is gone as soon as it has no offsets. Not generated.",
            "Kafka removes it too, at its next periodic check."
        ),
        new(
            "InitProducerId with an old epoch leaves an open transaction open. With the right one, the transaction is "
                + "described as CompleteAbort. Not generated.",
            "A fenced producer must not abort its successor's transaction, which it can in Kafka."
        ),
        new(
            "InitProducerId with the previous epoch counts as a retry, and changes nothing. Generated only as a sequence's last request.",
            "Kafka forgets the last transaction's outcome, so a late copy of the request can make a repeated commit fail."
        ),
        new(
            "Deleting a topic aborts a transaction that still has offsets of it after 5 s. Not generated.",
            "Its output would be committed without its offsets, and be repeated after an [undo](../operating/undo.md#topics)."
        ),
        new(
            "A valid transactional batch is accepted after one that was refused with a later epoch or an old sequence "
                + "number. Not generated.",
            "The refused batch has changed nothing. Kafka remembers it, and refuses the valid one too."
        ),
        new(
            "Produce before version 11 and TxnOffsetCommit before 4 get INVALID_TXN_STATE, never TRANSACTION_ABORTABLE.",
            "Those clients do not know the newer code.",
            In("Produce", Errors, "TRANSACTION_ABORTABLE", "INVALID_TXN_STATE", found => found.Version < 11),
            In("TxnOffsetCommit", Errors, "TRANSACTION_ABORTABLE", "INVALID_TXN_STATE", found => found.Version < 4)
        ),
        new(
            "TxnOffsetCommit 4 outside a transaction always gets TRANSACTION_ABORTABLE.",
            "Kafka can answer INVALID_TXN_STATE, if it verifies the request together with an older client's.",
            In("TxnOffsetCommit", Errors, "INVALID_TXN_STATE", "TRANSACTION_ABORTABLE", found => found.Version == 4)
        ),
        new(
            "A commit of a transaction that was aborted, such as at its timeout, gets PRODUCER_FENCED also with KIP-890.",
            "Kafka Streams recovers from that, but shuts down on the INVALID_TXN_STATE of Kafka 4.3 (KAFKA-20785).",
            In("EndTxn", Errors, "INVALID_TXN_STATE", "PRODUCER_FENCED", found =>
                found.Version >= 5 && found.Request is EndTxnRequest { Committed: true }
            )
        ),
        new(
            "During a rebalance, a classic group's members are described without an assignment.",
            "The previous one no longer holds.",
            In("DescribeGroups", "Groups.Members.MemberAssignment", ours: "''", when: found =>
                found.OurEntry is DescribeGroupsResponse.DescribedGroupMember { MemberMetadata.IsEmpty: true }
            )
        ),
        new(
            "A streams group is described as NotReady exactly while a source topic is missing.",
            "Kafka notices a change only at the next heartbeat.",
            In("StreamsGroupDescribe", "Groups.GroupState", "'NotReady'"),
            In("StreamsGroupDescribe", "Groups.GroupState", ours: "'NotReady'")
        ),
        new(
            "If a streams group's source topic is created again with fewer partitions, a member that reports its old tasks "
                + "is told to close them. Not generated.",
            "Kafka refuses the heartbeat, which ends the application."
        ),
        new(
            "A partition that is added to a share group's topic starts at its first record.",
            "No job is skipped.",
            In("DescribeShareGroupOffsets", "Groups.Topics.Partitions", Absent, "(?!.*(Error|StartOffset)).*")
        ),
        new(
            "A fetch lists no aborted transaction that begins after its records, and a share fetch has no batch without acquired records.",
            "Clients skip both.",
            In("Fetch", @".*\.AbortedTransactions", ours: Absent, when: IsAfterTheRecords),
            In("ShareFetch", @".*\.Records", ours: Absent, when: IsNotAcquired)
        ),
        new(
            "A `read_committed` fetch from after the last stable offset waits.",
            "Kafka answers at once without records, so the client spins until the transaction ends.",
            In("Fetch", @"\(timing\)", "at once", when: HasOpenTransaction)
        ),
        new(
            "The last stable offset is never before the log start offset.",
            "It is an offset that a client can fetch.",
            In("Fetch", @".*\.LastStableOffset", when: found =>
                found.OurEntry is FetchResponse.PartitionData { LogStartOffset: > 0 } ours && ours.LastStableOffset == ours.LogStartOffset
            )
        ),
        new(
            "A fetch without partitions opens no session.",
            "A broker may decline any session. This one would only take a slot.",
            In("Fetch", "SessionId", ours: "0", when: found =>
                found.Request is FetchRequest { SessionEpoch: 0 } fetch && fetch.Topics.All(topic => topic.Partitions.Count == 0)
            )
        ),
        new(
            "A metadata request that creates a topic also describes it.",
            "Kafka reports it as unknown, and the client has to ask again.",
            In("Metadata", "Topics.ErrorCode", "UNKNOWN_TOPIC_OR_PARTITION", "NONE", found =>
                found.Request is MetadataRequest { AllowAutoTopicCreation: true }
            )
        ),
        new(
            "A topic config's synonyms always end with its default, a group config has no broker synonym, and more "
                + "broker configs are [dynamic](../operating/broker-configs.md).",
            "They describe how a silo is configured.",
            In("DescribeConfigs", @"Results\.Configs\.Synonyms", @"\{Name='group\..*", Absent),
            In("DescribeConfigs", @"Results\.Configs\.Synonyms", Absent, @".* Source=5\}"),
            In("DescribeConfigs", @"Results\.Configs\.ReadOnly", "True", "False", found =>
                found.Place.Contains("'num.partitions'", StringComparison.Ordinal)
            )
        ),
        new(
            "A consumer group's epochs begin at 1, where Kafka 4.3 has 2, and can advance in other steps.",
            "Members only send their epoch back.",
            In("ConsumerGroup(Heartbeat|Describe)", @"(.*\.)?(Member|Group|Assignment)Epoch", "[1-9][0-9]*", "[0-9]+")
        ),
        new(
            "Heartbeat responses [repeat an assignment](../adr/0066-a-late-call-is-harmless.md) until the member reports it.",
            "A lost response then costs nothing.",
            In("ConsumerGroupHeartbeat", "Assignment", "null"),
            In("StreamsGroupHeartbeat", "(Active|Standby|Warmup)Tasks", "null")
        ),
        new(
            "A streams group without members accepts another topology.",
            "Kafka requires deleting the group, with its offsets.",
            In("StreamsGroupHeartbeat", "ErrorCode", "INVALID_REQUEST", "NONE", found =>
                found.Request is StreamsGroupHeartbeatRequest { Topology: not null }
            )
        ),
        new(
            "A share group's member gets its partitions when it joins, so the epochs differ.",
            "Kafka first prepares the partitions in another coordinator, and assigns them in a later heartbeat.",
            In("ShareGroupHeartbeat", "MemberEpoch", "[1-9][0-9]*", "[1-9][0-9]*"),
            In("ShareGroupHeartbeat", "Assignment.TopicPartitions.*", Absent),
            In("ShareGroupDescribe", @".*\.(Member|Group|Assignment)Epoch"),
            In("ShareGroupDescribe", @".*\.Assignment\.TopicPartitions.*", Absent)
        ),
        new(
            "Share groups report an unknown leader or leader epoch as -1.",
            "Kafka's 0 is also a valid id and epoch.",
            In("Share(Fetch|Acknowledge)|DescribeShareGroupOffsets", @".*\.Leader(Id|Epoch)", "0", "-1")
        ),
        new(
            "Acknowledging records of a partition that the group has never fetched gives INVALID_RECORD_STATE.",
            "The partition exists. Kafka reports it as unknown.",
            In("Share(Fetch|Acknowledge)", Errors, "UNKNOWN_TOPIC_OR_PARTITION", "INVALID_RECORD_STATE")
        ),
        new(
            "One request can change both SCRAM mechanisms of a user.",
            "A password then changes at once for both.",
            In("AlterUserScramCredentials", Errors, when: found =>
                found.Request is AlterUserScramCredentialsRequest alter
                && alter
                    .Deletions.Select(one => one.Name)
                    .Concat(alter.Upsertions.Select(one => one.Name))
                    .CountBy(name => name)
                    .Any(user => user.Value > 1)
            )
        ),
        new(
            "DescribeQuorum has other epochs, offsets and listeners.",
            "It describes StreamCoord's own quorum.",
            In("DescribeQuorum", @"Nodes.*|Topics\.Partitions\.(LeaderEpoch|HighWatermark|CurrentVoters\..*)")
        ),
        new(
            "The APIs between Kafka's controllers and share coordinators (80 to 87) are missing, and features have other levels.",
            "Silos have a protocol of their own, and fixed features.",
            In("ApiVersions", "ApiKeys", @"\{ApiKey=8[0-7]\b.*", Absent),
            In("ApiVersions", "(Supported|Finalized)Features.*")
        ),
        new(
            "Not compared: ApiVersions 5, DeleteGroups 3, TxnOffsetCommit 6, version 0 of the delegation token APIs, "
                + "and the telemetry APIs.",
            "Kafka 4.3 serves none of these versions, and telemetry only with a plug-in.",
            In("ApiVersions", Served, when: found => found.Version == 5),
            In("DeleteGroups", Served, when: found => found.Version == 3),
            In("TxnOffsetCommit", Served, when: found => found.Version == 6),
            In(".*DelegationToken", Served, when: found => found.Version == 0),
            In("GetTelemetrySubscriptions|PushTelemetry", Served),
            In("ApiVersions", "ApiKeys", Absent, @"\{ApiKey=7[12]\}"),
            In("ApiVersions", @"ApiKeys\.M..Version", when: found =>
                found.Place.Trim() is "18" or "28" or "38" or "39" or "40" or "41" or "42"
            )
        ),
        new(
            "Not compared: Produce 0 to 2.",
            "Both advertise these versions, and reject them.",
            In("Produce", Served, when: found => found.Version <= 2)
        ),
    ];

    public static IntendedDifference? Find(Difference difference) => All.FirstOrDefault(intended => intended.Explains(difference));

    private static bool IsZstd(ProduceRequest.PartitionProduceData partition) => CodecOf(partition) == CompressionCodec.Zstd;

    private static CompressionCodec CodecOf(ProduceRequest.PartitionProduceData partition) =>
        BatchHeader.TryRead(partition.Records.GetValueOrDefault().Span, out BatchHeader batch) ? batch.Compression : CompressionCodec.None;

    private static long NumberIn(string entry, string field) =>
        Regex.Match(entry, $"{field}=([0-9]+)") is { Success: true } match
            ? long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)
            : 0;

    private static ReadOnlyMemory<byte>[] ListKafkasRecords(Difference found) =>
        [
            .. (found.KafkasResponse as FetchResponse)
                ?.Responses.SelectMany(topic => topic.Partitions)
                .Select(one => one.Records.GetValueOrDefault())
                ?? [],
        ];

    // A session's response omits the skipped partition. So this only checks that Kafka has filled the limit from several partitions.
    private static bool IsAfterASkippedBatch(Difference found) =>
        found.OurEntry is FetchResponse.PartitionData { Records.IsEmpty: true }
        && ListKafkasRecords(found) is var sent
        && sent.Count(records => !records.IsEmpty) > 1
        && ((FetchRequest)found.Request).MaxBytes - sent.Sum(records => records.Length) < BatchLayout.HeaderSizeBytes;

    private static bool HasFilledItsLimitWithAPart(Difference found)
    {
        ReadOnlyMemory<byte>[] sent = ListKafkasRecords(found);
        return sent.Sum(records => records.Length) == ((FetchRequest)found.Request).MaxBytes && sent.Any(IsCut);

        static bool IsCut(ReadOnlyMemory<byte> records)
        {
            var batches = new BatchSequence(records.Span);
            while (batches.MoveNext(out _, out _)) { }
            return batches.ConsumedBytes < records.Length;
        }
    }

    private static bool IsAfterTheRecords(Difference found)
    {
        var batches = new BatchSequence(((FetchResponse.PartitionData)found.OurEntry!).Records.GetValueOrDefault().Span);
        long end = 0;
        while (batches.MoveNext(out BatchHeader batch, out _))
        {
            end = batch.NextOffset.Value;
        }
        return NumberIn(found.Kafka, "FirstOffset") >= end;
    }

    private static bool IsNotAcquired(Difference found) =>
        ((ShareFetchResponse.PartitionData)found.OurEntry!).AcquiredRecords.All(range =>
            range.LastOffset < NumberIn(found.Kafka, "BaseOffset")
            || range.FirstOffset >= NumberIn(found.Kafka, "BaseOffset") + NumberIn(found.Kafka, "Count")
        );

    private static bool HasOpenTransaction(Difference found) =>
        found is { Request: FetchRequest { IsolationLevel: 1 }, OurEntry: FetchResponse response }
        && response.Responses.SelectMany(topic => topic.Partitions).Any(one => one.LastStableOffset < one.HighWatermark);

    private static IntendedDifference.Case In(
        string api,
        string path,
        string kafka = Any,
        string ours = Any,
        Func<Difference, bool>? when = null
    ) => new(api, path, kafka, ours, when);
}
