using System.Collections.Frozen;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Shares;
using StreamCoord.Topics;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>
/// The permissions that external apps need to call grains, matching those of the equivalent Kafka requests. Add each new grain
/// method for apps here: only silos may call unlisted methods. Pure; thread-safe.
/// </summary>
public static class GrainRights
{
    /// <summary>The table.</summary>
    public static IReadOnlyList<GrainRight> All { get; } =
    [
        .. OfPartitions(),
        .. OfTopics(),
        .. OfGroups(),
        .. OfShareGroups(),
        .. OfDeadLetters(),
        .. OfTransactions(),
        .. OfZNodes(),
        .. AppGrainRights.All,
    ];

    private static readonly FrozenDictionary<(Type Grain, string Method), GrainRight> Rows = All.ToFrozenDictionary(row =>
        (row.Grain, row.Method)
    );

    /// <summary>Finds the entry for a method; null means that only silos may call it.</summary>
    public static GrainRight? Find(Type grain, string method) => Rows.GetValueOrDefault((grain, method));

    private static IEnumerable<GrainRight> OfPartitions()
    {
        Type grain = typeof(IPartitionGrain);
        yield return new(grain, nameof(IPartitionGrain.Append), MayAppend, AppendReply.Refused);
        yield return new(grain, nameof(IPartitionGrain.BeginTerm), ForSilos);
        yield return new(
            grain,
            nameof(IPartitionGrain.Fetch),
            call => call.Topic(AclOperation.Read),
            (error, message) => new FetchReply(error, message, RecordData.Empty, Offset.None, Offset.None, Offset.None)
        );
        yield return new(
            grain,
            nameof(IPartitionGrain.FindOffset),
            call => call.Topic(AclOperation.Describe),
            (error, message) => new OffsetReply(error, message, Offset.None, -1, LeaderEpoch.Unknown)
        );
        yield return new(grain, nameof(IPartitionGrain.WriteMarker), ForSilos);
        yield return new(
            grain,
            nameof(IPartitionGrain.DeleteRecords),
            call => call.OwnTopic(AclOperation.Delete),
            (error, message) => new DeleteRecordsReply(error, message, Offset.None)
        );
        yield return new(
            grain,
            nameof(IPartitionGrain.FindEpochEnd),
            call => call.Topic(AclOperation.Describe),
            (error, message) => new EpochEndReply(error, message, LeaderEpoch.Unknown, Offset.None)
        );
        yield return new(
            grain,
            nameof(IPartitionGrain.DescribeProducers),
            call => call.Topic(AclOperation.Read),
            (error, message) => new ProducersReply(error, message, [])
        );
        yield return new(
            grain,
            nameof(IPartitionGrain.Describe),
            call => call.Topic(AclOperation.Describe),
            (error, message) => new PartitionDescription(error, message, LeaderEpoch.Unknown, Offset.None, Offset.None, Offset.None, 0, 0)
        );
        yield return new(
            grain,
            nameof(IPartitionGrain.Verify),
            call => call.Topic(AclOperation.Describe),
            (error, message) => new VerifyReply(error, message, 0, 0, [])
        );
        yield return new(grain, nameof(IPartitionGrain.Maintain), ForSilos);
        yield return new(grain, nameof(IPartitionGrain.Reconfigure), ForSilos);
        yield return new(grain, nameof(IPartitionGrain.Remove), ForSilos);
        Type keys = typeof(IPartitionKeysGrain);
        yield return new(keys, nameof(IPartitionKeysGrain.ReadKeys), call => call.Topic(AclOperation.Read), KeysReply.Refused);
        yield return new(
            keys,
            nameof(IPartitionKeysGrain.DescribeKeys),
            call => call.Topic(AclOperation.Describe),
            KeyIndexDescription.Refused
        );
    }

    private static IEnumerable<GrainRight> OfTopics()
    {
        Type grain = typeof(ITopicGrain);
        yield return new(grain, nameof(ITopicGrain.Create), call => call.Creation(), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.Describe), call => call.Topic(AclOperation.Describe), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.DescribeOrCreate), call => call.Topic(AclOperation.Describe), TopicReply.Refused)
        {
            Instead = (call, topic) => call.Creation() == ErrorCode.None ? null : DescribeAsync((ITopicGrain)topic),
        };
        yield return new(grain, nameof(ITopicGrain.SetPartitionCount), call => call.OwnTopic(AclOperation.Alter), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.MoveReplicas), call => call.Cluster(AclOperation.Alter), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.ElectPreferredLeader), call => call.Cluster(AclOperation.Alter), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.AlterConfigs), call => call.OwnTopic(AclOperation.AlterConfigs), TopicReply.Refused);
        yield return new(grain, nameof(ITopicGrain.Delete), call => call.OwnTopic(AclOperation.Delete), TopicReply.Refused);
        yield return new(typeof(ITopicCatalogueGrain), nameof(ITopicCatalogueGrain.List), ForAll)
        {
            Show = (access, names) =>
                ((IReadOnlyList<string>)names).Where(name => access.Allows(AclOperation.Describe, AclResourceType.Topic, name)).ToArray(),
        };
    }

    private static IEnumerable<GrainRight> OfGroups()
    {
        Type grain = typeof(IConsumerGroupGrain);
        yield return new(grain, nameof(IConsumerGroupGrain.Join), MayRead, (error, message) => JoinGroupReply.Refused(error, message));
        yield return new(grain, nameof(IConsumerGroupGrain.Sync), MayRead, SyncGroupReply.Refused);
        yield return new(grain, nameof(IConsumerGroupGrain.Heartbeat), MayRead, (error, message) => new GroupReply(error, message));
        yield return new(grain, nameof(IConsumerGroupGrain.Leave), MayRead, (error, message) => new LeaveGroupReply(error, message, []));
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.ConsumerHeartbeat),
            call => Both(MayRead(call), call.Topics(AclOperation.Describe, call.Argument<ConsumerHeartbeatRequest>(0).TopicNames ?? [])),
            ConsumerHeartbeatReply.Refused
        )
        {
            Identify = call =>
                call.Argument<ConsumerHeartbeatRequest>(0) with
                {
                    Subscriber = new($"{call.Access.Caller.Principal}", call.Access.Caller.Host, []),
                },
        };
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.DescribeConsumers),
            call => call.Group(AclOperation.Describe),
            (error, message) => ConsumerGroupDescription.Refused(error, message, "")
        );
        yield return new(grain, nameof(IConsumerGroupGrain.ForgetTopic), ForSilos);
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.CommitOffsets),
            call => MayCommit(call, call.Argument<CommitOffsetsRequest>(0)),
            OffsetsReply.Refused
        );
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.CommitTransactionOffsets),
            call =>
                call.Argument<CommitTransactionOffsetsRequest>(0) is var request
                    ? Both(call.Transaction(AclOperation.Write, request.TransactionalId), MayCommit(call, request.Commit))
                    : default,
            OffsetsReply.Refused
        );
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.FetchOffsets),
            call =>
                Both(
                    call.Group(AclOperation.Describe),
                    call.Topics(AclOperation.Describe, TopicsOf(call.Argument<IReadOnlyList<TopicPartition>?>(0)))
                ),
            (error, message) => new FetchOffsetsReply(error, message, [])
        )
        {
            Show = (access, reply) => Visible((FetchOffsetsReply)reply, access),
        };
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.DeleteOffsets),
            call =>
                Both(
                    call.Group(AclOperation.Delete),
                    call.Topics(AclOperation.Read, TopicsOf(call.Argument<IReadOnlyList<TopicPartition>>(0)))
                ),
            OffsetsReply.Refused
        );
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.Describe),
            call => call.Group(AclOperation.Describe),
            (error, message) => GroupDescription.Refused(error, message, "")
        );
        yield return new(
            grain,
            nameof(IConsumerGroupGrain.Delete),
            call => call.Group(AclOperation.Delete),
            (error, message) => new GroupReply(error, message)
        );
        yield return new(grain, nameof(IConsumerGroupGrain.Maintain), ForSilos);
        yield return new(
            typeof(IGroupConfigGrain),
            nameof(IGroupConfigGrain.Describe),
            call => call.Group(AclOperation.DescribeConfigs),
            GroupConfigReply.Refused
        );
        yield return new(
            typeof(IGroupConfigGrain),
            nameof(IGroupConfigGrain.Alter),
            call => call.Group(AclOperation.AlterConfigs),
            GroupConfigReply.Refused
        );
        yield return new(typeof(IGroupCatalogueGrain), nameof(IGroupCatalogueGrain.List), ForAll)
        {
            Show = (access, reply) => Visible((ListGroupsReply)reply, access),
        };
        yield return new(typeof(IGroupCatalogueGrain), nameof(IGroupCatalogueGrain.ListOwn), ForAll)
        {
            Show = (access, reply) => Visible((ListGroupsReply)reply, access),
        };
        yield return new(typeof(IGroupCatalogueGrain), nameof(IGroupCatalogueGrain.ListConfigured), call =>
            call.Cluster(AclOperation.DescribeConfigs)
        );
    }

    private static IEnumerable<GrainRight> OfShareGroups()
    {
        Type grain = typeof(IShareGroupGrain);
        yield return new(
            grain,
            nameof(IShareGroupGrain.Heartbeat),
            call => Both(MayRead(call), call.Topics(AclOperation.Describe, call.Argument<ConsumerHeartbeatRequest>(0).TopicNames ?? [])),
            ConsumerHeartbeatReply.Refused
        );
        yield return new(
            grain,
            nameof(IShareGroupGrain.Describe),
            call => call.Group(AclOperation.Describe),
            (error, message) => ConsumerGroupDescription.Refused(error, message, "")
        );
        yield return new(
            grain,
            nameof(IShareGroupGrain.DescribeProgress),
            call => call.Group(AclOperation.Describe),
            ShareProgressReply.Refused
        )
        {
            Show = (access, reply) =>
                (ShareProgressReply)reply with
                {
                    Partitions =
                    [
                        .. ((ShareProgressReply)reply).Partitions.Where(each =>
                            access.Allows(AclOperation.Describe, AclResourceType.Topic, each.Partition.Topic)
                        ),
                    ],
                },
        };
        yield return new(
            grain,
            nameof(IShareGroupGrain.Reset),
            call => MayTake(call, call.Argument<IReadOnlyList<OffsetToCommit>>(0).Select(offset => offset.Partition.Topic)),
            OffsetsReply.Refused
        );
        yield return new(
            grain,
            nameof(IShareGroupGrain.Forget),
            call => Both(call.Group(AclOperation.Delete), call.Topics(AclOperation.Read, [call.Argument<string>(0)])),
            Refuse
        );
        yield return new(grain, nameof(IShareGroupGrain.Delete), call => call.Group(AclOperation.Delete), Refuse);

        Type queue = typeof(IQueueGrain);
        yield return new(queue, nameof(IQueueGrain.Take), call => MayTake(call, call.Argument<string>(0)), TakeReply.Refused);
        yield return new(queue, nameof(IQueueGrain.Acknowledge), MayAcknowledge, Refuse);
        yield return new(queue, nameof(IQueueGrain.Release), call => MayTake(call, call.Argument<string>(0)), Refuse);

        static ErrorCode MayAcknowledge(OutsideCall call) =>
            (call.Argument<IReadOnlyList<Acknowledgement?>?>(2) ?? [])
                .Select(answer => answer?.Transaction)
                .OfType<JobTransaction>()
                .Select(transaction => call.Transaction(AclOperation.Write, transaction.TransactionalId))
                .Aggregate(MayTake(call, call.Argument<TopicPartition>(0).Topic), Both);
        static ErrorCode MayTake(OutsideCall call, params IEnumerable<string> topics) =>
            Both(MayRead(call), call.Topics(AclOperation.Read, topics));
        static GroupReply Refuse(ErrorCode error, string message) => new(error, message);
    }

    // The grain refuses a call that names another topic than the queue's dead letter topic.
    private static IEnumerable<GrainRight> OfDeadLetters()
    {
        Type grain = typeof(IDeadLetterGrain);
        yield return new(grain, nameof(IDeadLetterGrain.Locate), call => call.Group(AclOperation.Describe), LetterTopicReply.Refused);
        yield return new(grain, nameof(IDeadLetterGrain.List), call => MayUse(call, AclOperation.Describe), JobList.Refused);
        yield return new(grain, nameof(IDeadLetterGrain.Purge), call => MayUse(call, AclOperation.Delete), LetterChangeReply.Refused);
        yield return new(grain, nameof(IDeadLetterGrain.Redrive), MayRedrive, LetterChangeReply.Refused);

        static ErrorCode MayUse(OutsideCall call, AclOperation operation) =>
            Both(call.Group(operation), call.Topics(AclOperation.Read, [call.Argument<TopicPartition>(0).Topic]));

        static ErrorCode MayRedrive(OutsideCall call) =>
            Both(
                Both(MayUse(call, AclOperation.Read), call.Topics(AclOperation.Write, [call.Argument<string>(2)])),
                call.Argument<long[]?>(1) is [_, ..] ? call.Group(AclOperation.Read, ShareIds.LetterReaderOf(call.Key)) : ErrorCode.None
            );
    }

    private static IEnumerable<GrainRight> OfTransactions()
    {
        Type grain = typeof(ITransactionGrain);
        yield return new(grain, nameof(ITransactionGrain.InitProducer), MayProduce, ProducerReply.Refused);
        yield return new(
            grain,
            nameof(ITransactionGrain.Enter),
            call => Both(MayProduce(call), call.Topics(AclOperation.Write, TopicsOf(call.Argument<EnterTransactionRequest>(0).Partitions))),
            (error, message) => new TransactionReply(error, message)
        );
        yield return new(grain, nameof(ITransactionGrain.End), MayProduce, ProducerReply.Refused);
        yield return new(grain, nameof(ITransactionGrain.LeaveToTree), MayProduce, (error, message) => new VoteReply(error, message, null));
        yield return new(
            grain,
            nameof(ITransactionGrain.Describe),
            call => call.Transaction(AclOperation.Describe, call.Key),
            (error, message) => TransactionDescription.Refused(error, message, "")
        );
        yield return new(grain, nameof(ITransactionGrain.Maintain), ForSilos);
        yield return new(typeof(ITransactionCatalogueGrain), nameof(ITransactionCatalogueGrain.List), ForAll)
        {
            Show = (access, reply) => Visible((ListTransactionsReply)reply, access),
        };
        yield return new(typeof(ITransactionCatalogueGrain), nameof(ITransactionCatalogueGrain.ListOwn), ForAll)
        {
            Show = (access, reply) => Visible((ListTransactionsReply)reply, access),
        };
        yield return new(
            typeof(IProducerIdGrain),
            nameof(IProducerIdGrain.Next),
            call =>
                call.Access.AllowsSomewhere(AclOperation.Write, AclResourceType.Topic)
                || call.Access.AllowsCluster(AclOperation.IdempotentWrite)
                    ? ErrorCode.None
                    : call.Deny(ErrorCode.ClusterAuthorizationFailed, AclOperation.Write, "any topic"),
            ProducerReply.Refused
        );
    }

    // A connection's requests are authorized by znode ACLs, using the identity that opened the connection.
    private static IEnumerable<GrainRight> OfZNodes()
    {
        Type client = typeof(IZNodeClientGrain);
        yield return new(client, nameof(IZNodeClientGrain.Connect), ForAll) { NamesCaller = true };
        yield return new(client, nameof(IZNodeClientGrain.Join), ForAll) { NamesCaller = true };
        foreach (
            string method in (string[])
                [
                    nameof(IZNodeClientGrain.Request),
                    nameof(IZNodeClientGrain.AddWatch),
                    nameof(IZNodeClientGrain.RemoveWatches),
                    nameof(IZNodeClientGrain.Replay),
                    nameof(IZNodeClientGrain.Sync),
                    nameof(IZNodeClientGrain.Authenticate),
                    nameof(IZNodeClientGrain.OpenSession),
                    nameof(IZNodeClientGrain.ResumeSession),
                    nameof(IZNodeClientGrain.Ping),
                    nameof(IZNodeClientGrain.ReadHistory),
                    nameof(IZNodeClientGrain.Disconnect),
                ]
        )
        {
            yield return new(client, method, ForAll);
        }
        yield return new(typeof(IZNodeGrain), nameof(IZNodeGrain.Read), ForAll) { NamesCaller = true };
        yield return new(typeof(IZNodeGrain), nameof(IZNodeGrain.Activate), ForSilos);
        yield return new(typeof(IZNodeGrain), nameof(IZNodeGrain.Pin), ForSilos);
        yield return new(typeof(IZNodeGrain), nameof(IZNodeGrain.Unpin), ForSilos);
        foreach (
            string method in (string[])
                [
                    nameof(IZNodeTreeGrain.GetTerm),
                    nameof(IZNodeTreeGrain.Submit),
                    nameof(IZNodeTreeGrain.Sync),
                    nameof(IZNodeTreeGrain.Touch),
                    nameof(IZNodeTreeGrain.ListExpiries),
                    nameof(IZNodeTreeGrain.ResumeSession),
                ]
        )
        {
            yield return new(typeof(IZNodeTreeGrain), method, ForSilos);
        }
    }

    private static async Task<object> DescribeAsync(ITopicGrain topic) => await topic.Describe();

    private static ErrorCode ForAll(OutsideCall call) => ErrorCode.None;

    private static ErrorCode ForSilos(OutsideCall call) => ErrorCode.ClusterAuthorizationFailed;

    private static ErrorCode MayRead(OutsideCall call) => call.Group(AclOperation.Read);

    private static ErrorCode MayProduce(OutsideCall call) => call.Transaction(AclOperation.Write, call.Key);

    private static ErrorCode MayAppend(OutsideCall call)
    {
        AppendRequest request = call.Argument<AppendRequest>(0);
        return request.Term is not null
            ? ForSilos(call)
            : Both(call.OwnTopic(AclOperation.Write), call.Transaction(AclOperation.Write, request.TransactionalId));
    }

    private static ErrorCode MayCommit(OutsideCall call, CommitOffsetsRequest request) =>
        Both(MayRead(call), call.Topics(AclOperation.Read, TopicsOf(request.Offsets.Select(offset => offset.Partition))));

    private static ErrorCode Both(ErrorCode first, ErrorCode second) => first == ErrorCode.None ? second : first;

    private static IEnumerable<string> TopicsOf(IEnumerable<TopicPartition>? partitions) =>
        (partitions ?? []).Select(partition => partition.Topic).Distinct();

    private static FetchOffsetsReply Visible(FetchOffsetsReply reply, OutsideAccess access) =>
        reply with
        {
            Offsets =
            [
                .. reply.Offsets.Where(offset => access.Allows(AclOperation.Describe, AclResourceType.Topic, offset.Partition.Topic)),
            ],
        };

    private static ListGroupsReply Visible(ListGroupsReply reply, OutsideAccess access) =>
        access.AllowsCluster(AclOperation.Describe)
            ? reply
            : reply with
            {
                Groups = [.. reply.Groups.Where(group => access.Allows(AclOperation.Describe, AclResourceType.Group, group.GroupId))],
            };

    private static ListTransactionsReply Visible(ListTransactionsReply reply, OutsideAccess access) =>
        reply with
        {
            Transactions =
            [
                .. reply.Transactions.Where(one =>
                    access.Allows(AclOperation.Describe, AclResourceType.TransactionalId, one.TransactionalId)
                ),
            ],
        };
}
