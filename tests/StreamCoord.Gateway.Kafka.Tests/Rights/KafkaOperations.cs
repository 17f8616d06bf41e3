using System.Collections;
using System.Reflection;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The matrix rows for the Kafka protocol, one per API.</summary>
internal sealed class KafkaOperations(SecureSiloFixture fixture)
{
    private static readonly ErrorCode[] Refusals =
    [
        ErrorCode.TopicAuthorizationFailed,
        ErrorCode.GroupAuthorizationFailed,
        ErrorCode.ClusterAuthorizationFailed,
        ErrorCode.TransactionalIdAuthorizationFailed,
        ErrorCode.DelegationTokenAuthorizationFailed,
    ];

    public static string NameOf(short apiKey) => $"Kafka {apiKey}";

    public IEnumerable<Operation> All()
    {
        yield return Of<ProduceRequest, ProduceResponse>(9, name => Requests.Produce(name, Requests.Batch("a")), Topic(AclOperation.Write));
        yield return Of<FetchRequest, FetchResponse>(12, name => Requests.Fetch(name, 0), Topic(AclOperation.Read));
        yield return Of<ListOffsetsRequest, ListOffsetsResponse>(
            5,
            name => new ListOffsetsRequest
            {
                Topics =
                [
                    new ListOffsetsRequest.ListOffsetsTopic { Name = name, Partitions = [new ListOffsetsRequest.ListOffsetsPartition()] },
                ],
            },
            Topic(AclOperation.Describe)
        );
        yield return Of<MetadataRequest, MetadataResponse>(
            9,
            name => new MetadataRequest { Topics = [new MetadataRequest.MetadataRequestTopic { Name = name }] },
            Topic(AclOperation.Describe)
        );
        yield return Of<OffsetCommitRequest, OffsetCommitResponse>(7, Commit, Group(AclOperation.Read), Topic(AclOperation.Read));
        yield return Of<OffsetFetchRequest, OffsetFetchResponse>(
            5,
            name => new OffsetFetchRequest { GroupId = name },
            Group(AclOperation.Describe)
        );
        yield return Of<FindCoordinatorRequest, FindCoordinatorResponse>(
            2,
            name => new FindCoordinatorRequest { Key = name },
            Group(AclOperation.Describe)
        );
        yield return Of<JoinGroupRequest, JoinGroupResponse>(5, name => new JoinGroupRequest { GroupId = name }, Group(AclOperation.Read));
        yield return Of<HeartbeatRequest, HeartbeatResponse>(3, name => new HeartbeatRequest { GroupId = name }, Group(AclOperation.Read));
        yield return Of<LeaveGroupRequest, LeaveGroupResponse>(
            3,
            name => new LeaveGroupRequest { GroupId = name },
            Group(AclOperation.Read)
        );
        yield return Of<SyncGroupRequest, SyncGroupResponse>(3, name => new SyncGroupRequest { GroupId = name }, Group(AclOperation.Read));
        yield return Of<DescribeGroupsRequest, DescribeGroupsResponse>(
            5,
            name => new DescribeGroupsRequest { Groups = [name] },
            Group(AclOperation.Describe)
        );
        yield return Listing<ListGroupsRequest, ListGroupsResponse>(4, new ListGroupsRequest(), Group(AclOperation.Describe));
        yield return Of<SaslHandshakeRequest, SaslHandshakeResponse>(1, _ => new SaslHandshakeRequest { Mechanism = "PLAIN" }) with
        {
            IsOpen = true,
        };
        yield return Of<ApiVersionsRequest, ApiVersionsResponse>(3, _ => new ApiVersionsRequest
        {
            ClientSoftwareName = "test",
            ClientSoftwareVersion = "1",
        }) with
        {
            IsOpen = true,
        };
        yield return Of<CreateTopicsRequest, CreateTopicsResponse>(
            6,
            name => new CreateTopicsRequest
            {
                Topics =
                [
                    new CreateTopicsRequest.CreatableTopic
                    {
                        Name = name,
                        NumPartitions = 1,
                        ReplicationFactor = 1,
                    },
                ],
            },
            Topic(AclOperation.Create),
            Topic(AclOperation.DescribeConfigs)
        );
        yield return Of<DeleteTopicsRequest, DeleteTopicsResponse>(
            5,
            name => new DeleteTopicsRequest { TopicNames = [name] },
            Topic(AclOperation.Delete)
        );
        yield return Of<DeleteRecordsRequest, DeleteRecordsResponse>(
            2,
            name => new DeleteRecordsRequest
            {
                Topics =
                [
                    new DeleteRecordsRequest.DeleteRecordsTopic
                    {
                        Name = name,
                        Partitions = [new DeleteRecordsRequest.DeleteRecordsPartition()],
                    },
                ],
            },
            Topic(AclOperation.Delete)
        );
        yield return Of<InitProducerIdRequest, InitProducerIdResponse>(
            4,
            name => new InitProducerIdRequest { TransactionalId = name },
            Transaction(AclOperation.Write)
        );
        yield return Of<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(
            4,
            name => new OffsetForLeaderEpochRequest
            {
                Topics =
                [
                    new OffsetForLeaderEpochRequest.OffsetForLeaderTopic
                    {
                        Topic = name,
                        Partitions = [new OffsetForLeaderEpochRequest.OffsetForLeaderPartition()],
                    },
                ],
            },
            Topic(AclOperation.Describe)
        );
        yield return Of<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(
            3,
            name => new AddPartitionsToTxnRequest
            {
                V3AndBelowTransactionalId = name,
                V3AndBelowTopics = [new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic { Name = name, Partitions = [0] }],
            },
            Transaction(AclOperation.Write),
            Topic(AclOperation.Write)
        );
        yield return Of<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(
            3,
            name => new AddOffsetsToTxnRequest { TransactionalId = name, GroupId = name },
            Transaction(AclOperation.Write),
            Group(AclOperation.Read)
        );
        yield return Of<EndTxnRequest, EndTxnResponse>(
            3,
            name => new EndTxnRequest { TransactionalId = name },
            Transaction(AclOperation.Write)
        );
        yield return Of<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
            1,
            name => new WriteTxnMarkersRequest
            {
                Markers =
                [
                    new WriteTxnMarkersRequest.WritableTxnMarker
                    {
                        Topics = [new WriteTxnMarkersRequest.WritableTxnMarkerTopic { Name = name, PartitionIndexes = [0] }],
                    },
                ],
            },
            Cluster(AclOperation.ClusterAction)
        );
        yield return Of<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(
            2,
            name => new TxnOffsetCommitRequest
            {
                TransactionalId = name,
                GroupId = name,
                Topics =
                [
                    new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic
                    {
                        Name = name,
                        Partitions = [new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition()],
                    },
                ],
            },
            Transaction(AclOperation.Write),
            Group(AclOperation.Read),
            Topic(AclOperation.Read)
        );
        yield return Of<DescribeAclsRequest, DescribeAclsResponse>(
            3,
            name => new DescribeAclsRequest
            {
                ResourceTypeFilter = 2,
                ResourceNameFilter = name,
                PatternTypeFilter = 1,
                Operation = 1,
                PermissionType = 1,
            },
            Cluster(AclOperation.Describe)
        );
        yield return Of<CreateAclsRequest, CreateAclsResponse>(
            3,
            name => new CreateAclsRequest { Creations = [SecureClients.Rule(name, "User:erin", Topic(AclOperation.Read))] },
            Cluster(AclOperation.Alter)
        );
        yield return Of<DeleteAclsRequest, DeleteAclsResponse>(
            3,
            name => new DeleteAclsRequest { Filters = [SecureClients.RulesOf("User:erin")] },
            Cluster(AclOperation.Alter)
        );
        yield return Of<DescribeConfigsRequest, DescribeConfigsResponse>(
            4,
            name => new DescribeConfigsRequest
            {
                Resources = [new DescribeConfigsRequest.DescribeConfigsResource { ResourceType = 2, ResourceName = name }],
            },
            Topic(AclOperation.DescribeConfigs)
        );
        yield return Of<AlterConfigsRequest, AlterConfigsResponse>(
            2,
            name => new AlterConfigsRequest
            {
                Resources = [new AlterConfigsRequest.AlterConfigsResource { ResourceType = 2, ResourceName = name }],
            },
            Topic(AclOperation.AlterConfigs)
        );
        yield return Of<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(
            2,
            name => new AlterReplicaLogDirsRequest
            {
                Dirs = [new() { Path = "/other", Topics = [new() { Name = name, Partitions = [0] }] }],
            },
            Cluster(AclOperation.Alter)
        );
        yield return Of<DescribeLogDirsRequest, DescribeLogDirsResponse>(
            4,
            _ => new DescribeLogDirsRequest { Topics = null },
            Cluster(AclOperation.Describe)
        );
        yield return Of<SaslAuthenticateRequest, SaslAuthenticateResponse>(2, _ => new SaslAuthenticateRequest()) with
        {
            IsOpen = true,
        };
        yield return Of<CreatePartitionsRequest, CreatePartitionsResponse>(
            3,
            name => new CreatePartitionsRequest { Topics = [new CreatePartitionsRequest.CreatePartitionsTopic { Name = name, Count = 2 }] },
            Topic(AclOperation.Alter)
        );
        yield return Of<DeleteGroupsRequest, DeleteGroupsResponse>(
            2,
            name => new DeleteGroupsRequest { GroupsNames = [name] },
            Group(AclOperation.Delete)
        );
        yield return Of<ElectLeadersRequest, ElectLeadersResponse>(
            2,
            name => new ElectLeadersRequest
            {
                TopicPartitions = [new ElectLeadersRequest.TopicPartitionsData { Topic = name, Partitions = [0] }],
            },
            Cluster(AclOperation.Alter)
        );
        yield return Of<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            1,
            name => new IncrementalAlterConfigsRequest
            {
                Resources = [new IncrementalAlterConfigsRequest.AlterConfigsResource { ResourceType = 2, ResourceName = name }],
            },
            Topic(AclOperation.AlterConfigs)
        );
        yield return Of<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(
            0,
            _ => new AlterPartitionReassignmentsRequest(),
            Cluster(AclOperation.Alter)
        );
        yield return Of<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
            0,
            _ => new ListPartitionReassignmentsRequest { Topics = null },
            Cluster(AclOperation.Describe)
        );
        yield return Of<OffsetDeleteRequest, OffsetDeleteResponse>(
            0,
            name => new OffsetDeleteRequest { GroupId = name },
            Group(AclOperation.Delete)
        );
        yield return Of<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(
            1,
            _ => new DescribeClientQuotasRequest(),
            Cluster(AclOperation.DescribeConfigs)
        );
        yield return Of<AlterClientQuotasRequest, AlterClientQuotasResponse>(
            1,
            name => new AlterClientQuotasRequest
            {
                Entries =
                [
                    new AlterClientQuotasRequest.EntryData
                    {
                        Entity = [new AlterClientQuotasRequest.EntityData { EntityType = "user", EntityName = name }],
                    },
                ],
                ValidateOnly = true,
            },
            Cluster(AclOperation.AlterConfigs)
        );
        yield return Of<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
            0,
            _ => new DescribeUserScramCredentialsRequest { Users = null },
            Cluster(AclOperation.Describe)
        );
        yield return Of<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            0,
            name => new AlterUserScramCredentialsRequest
            {
                Deletions = [new AlterUserScramCredentialsRequest.ScramCredentialDeletion { Name = name, Mechanism = 1 }],
            },
            Cluster(AclOperation.Alter)
        );
        yield return Of<DescribeQuorumRequest, DescribeQuorumResponse>(1, _ => new DescribeQuorumRequest(), Cluster(AclOperation.Describe));
        yield return Of<UpdateFeaturesRequest, UpdateFeaturesResponse>(
            1,
            _ => new UpdateFeaturesRequest { ValidateOnly = true },
            Cluster(AclOperation.Alter)
        );
        yield return Of<DescribeClusterRequest, DescribeClusterResponse>(1, _ => new DescribeClusterRequest());
        yield return Of<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            0,
            _ => new UnregisterBrokerRequest { BrokerId = 9 },
            Cluster(AclOperation.Alter)
        );
        yield return Of<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(3, _ => new CreateDelegationTokenRequest());
        yield return Of<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(2, _ => new RenewDelegationTokenRequest());
        yield return Of<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(2, _ => new ExpireDelegationTokenRequest());
        yield return Of<DescribeDelegationTokenRequest, DescribeDelegationTokenResponse>(3, _ => new DescribeDelegationTokenRequest
        {
            Owners = null,
        });
        yield return Of<GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse>(0, _ => new());
        yield return Of<PushTelemetryRequest, PushTelemetryResponse>(0, _ => new());
        yield return Of<DescribeProducersRequest, DescribeProducersResponse>(
            0,
            name => new DescribeProducersRequest
            {
                Topics = [new DescribeProducersRequest.TopicRequest { Name = name, PartitionIndexes = [0] }],
            },
            Topic(AclOperation.Read)
        );
        yield return Of<DescribeTransactionsRequest, DescribeTransactionsResponse>(
            0,
            name => new DescribeTransactionsRequest { TransactionalIds = [name] },
            Transaction(AclOperation.Describe)
        );
        yield return Listing<ListTransactionsRequest, ListTransactionsResponse>(
            0,
            new ListTransactionsRequest(),
            Transaction(AclOperation.Describe)
        );
        yield return Of<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(
            0,
            name => new ConsumerGroupHeartbeatRequest { GroupId = name },
            Group(AclOperation.Read)
        );
        yield return Of<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>(
            0,
            name => new ConsumerGroupDescribeRequest { GroupIds = [name] },
            Group(AclOperation.Describe)
        );
        yield return Of<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>(
            0,
            name =>
                new()
                {
                    GroupId = name,
                    Topology = new() { Subtopologies = [new() { SourceTopics = [name] }] },
                },
            Group(AclOperation.Read),
            Topic(AclOperation.Describe)
        );
        yield return Of<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse>(
            0,
            name => new() { GroupIds = [name] },
            Group(AclOperation.Describe)
        );
        yield return Of<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
            1,
            name => new() { GroupId = name, SubscribedTopicNames = [name] },
            Group(AclOperation.Read),
            Topic(AclOperation.Describe)
        );
        yield return Of<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(
            1,
            name => new() { GroupIds = [name] },
            Group(AclOperation.Describe)
        );
        yield return Of<ShareFetchRequest, ShareFetchResponse>(
            1,
            name => new() { GroupId = name, MemberId = "m" },
            Group(AclOperation.Read)
        );
        yield return Of<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(
            1,
            name =>
                new()
                {
                    GroupId = name,
                    MemberId = "m",
                    ShareSessionEpoch = 1,
                },
            Group(AclOperation.Read)
        );
        yield return Of<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(
            0,
            name => new() { Groups = [new() { GroupId = name, Topics = [new() { TopicName = name, Partitions = [0] }] }] },
            Group(AclOperation.Describe),
            Topic(AclOperation.Describe)
        );
        yield return Of<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(
            0,
            name => new() { GroupId = name, Topics = [new() { TopicName = name, Partitions = [new()] }] },
            Group(AclOperation.Read),
            Topic(AclOperation.Read)
        );
        yield return Of<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(
            0,
            name => new() { GroupId = name, Topics = [new() { TopicName = name }] },
            Group(AclOperation.Delete),
            Topic(AclOperation.Read)
        );
        yield return Of<ListConfigResourcesRequest, ListConfigResourcesResponse>(
            1,
            _ => new ListConfigResourcesRequest(),
            Cluster(AclOperation.DescribeConfigs)
        );
        yield return Of<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(
            0,
            name => new DescribeTopicPartitionsRequest { Topics = [new DescribeTopicPartitionsRequest.TopicRequest { Name = name }] },
            Topic(AclOperation.Describe)
        );
    }

    public static Right Topic(AclOperation operation) => new(operation, AclResourceType.Topic);

    public static Right Group(AclOperation operation) => new(operation, AclResourceType.Group);

    public static Right Cluster(AclOperation operation) => new(operation, AclResourceType.Cluster);

    private static Right Transaction(AclOperation operation) => new(operation, AclResourceType.TransactionalId);

    public static OffsetCommitRequest Commit(string name) =>
        new()
        {
            GroupId = name,
            GenerationIdOrMemberEpoch = -1,
            Topics =
            [
                new OffsetCommitRequest.OffsetCommitRequestTopic
                {
                    Name = name,
                    Partitions = [new OffsetCommitRequest.OffsetCommitRequestPartition { CommittedOffset = 7 }],
                },
            ],
        };

    private Operation Of<TRequest, TResponse>(short version, Func<string, TRequest> request, params Right[] needs)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse> =>
        new(NameOf(TRequest.ApiKey), needs, (user, name) =>
            CallAsync<TRequest, TResponse>(user, request(name), version, response =>
                !ValuesOf(response!).OfType<short>().Any(code => Refusals.Contains((ErrorCode)code))
            )
        );

    // Listings omit items that the client is not authorized to see.
    private Operation Listing<TRequest, TResponse>(short version, TRequest request, params Right[] needs)
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse> =>
        new(NameOf(TRequest.ApiKey), needs, (user, name) =>
            CallAsync<TRequest, TResponse>(user, request, version, response => ValuesOf(response!).Contains(name))
        );

    private async Task<Outcome> CallAsync<TRequest, TResponse>(
        string? user,
        TRequest request,
        short version,
        Func<TResponse, bool> isAllowed
    )
        where TRequest : IKafkaMessage<TRequest>
        where TResponse : IKafkaMessage<TResponse>
    {
        await using KafkaClient client = user is null ? await fixture.ConnectAsync() : await fixture.LogInAsync(user);
        try
        {
            TResponse response = await client.AskAsync<TRequest, TResponse>(request, version);
            if (fixture.IsClosed)
            {
                fixture.Shown.AddRange(ValuesOf(response).OfType<string>());
            }
            return isAllowed(response) ? Outcome.Allowed : Outcome.Refused;
        }
        catch (IOException)
        {
            // Unauthenticated clients are disconnected.
            return Outcome.Refused;
        }
    }

    /// <summary>All error codes and texts in a message.</summary>
    private static IEnumerable<object> ValuesOf(object message)
    {
        foreach (PropertyInfo property in message.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            object? value = property.GetValue(message);
            if (
                value is string
                || (
                    value is short
                    && property.Name.EndsWith("ErrorCode", StringComparison.Ordinal)
                    && property.Name != "TopicConfigErrorCode"
                )
            )
            {
                yield return value;
            }
            foreach (
                object inner in value is IEnumerable items and not string
                    ? items.Cast<object>().SelectMany(item => item is string ? [item] : ValuesOf(item))
                    : []
            )
            {
                yield return inner;
            }
        }
    }
}
